// Command porcupine checks the history of a chaos run with a linearizability checker that shares
// no code with ours. It then corrupts the history, and requires the checker to reject it.
package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"log"
	"maps"
	"math"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/anishathalye/porcupine"
)

const timeLimit = 5 * time.Minute

// A step is a row of the file, which HistoryFile.java describes. An absent key has the value "".
type step struct {
	kind, expected, value string
}

// A write with an unknown outcome never returns, so it can also be ordered after everything else.
var register = porcupine.Model{
	Init: func() any { return "" },
	Step: func(state, input, _ any) (bool, any) {
		s := input.(step)
		switch s.kind {
		case "read":
			return state == s.value, state
		case "write":
			return true, s.value
		case "cas-ok":
			return state == s.expected, s.value
		case "cas-failed":
			return state != s.expected, state
		case "cas-unknown":
			if state == s.expected {
				return true, s.value
			}
			return true, state
		}
		panic("unknown kind of operation: " + s.kind)
	},
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: porcupine HISTORY.csv")
	}
	histories, err := read(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	keys := slices.Sorted(maps.Keys(histories))
	operations := 0
	for _, key := range keys {
		require(porcupine.Ok, key, histories[key])
		operations += len(histories[key])
	}
	fmt.Printf("porcupine: %d operations on %d keys are linearizable\n", operations, len(keys))

	for _, key := range keys {
		if injectStaleRead(histories[key]) {
			require(porcupine.Illegal, key, histories[key])
			fmt.Printf("porcupine: rejected the history with a stale read of %s\n", key)
			return
		}
	}
	log.Fatal("porcupine: the history is too short to inject a stale read")
}

func require(expected porcupine.CheckResult, key string, history []porcupine.Operation) {
	if verdict := porcupine.CheckOperationsTimeout(register, history, timeLimit); verdict != expected {
		log.Fatalf("porcupine: the verdict on %s is %s, expected %s", key, verdict, expected)
	}
}

// injectStaleRead makes one read return a value that had been overwritten before the read began.
// No other write can explain that value, because the workload writes each value once.
func injectStaleRead(history []porcupine.Operation) bool {
	var chain []*porcupine.Operation
	after := int64(math.MinInt64)
	for _, kind := range []string{"write", "write", "read"} {
		next := slices.IndexFunc(history, func(o porcupine.Operation) bool {
			s := o.Input.(step)
			return s.kind == kind && s.value != "" && o.Call > after && o.Return != math.MaxInt64
		})
		if next < 0 {
			return false
		}
		chain = append(chain, &history[next])
		after = history[next].Return
	}
	chain[2].Input = step{kind: "read", value: chain[0].Input.(step).value}
	return true
}

// read returns the operations on each key.
func read(path string) (map[string][]porcupine.Operation, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	reader := csv.NewReader(file)
	reader.FieldsPerRecord = 6
	rows, err := reader.ReadAll()
	if err != nil {
		return nil, err
	}
	histories := map[string][]porcupine.Operation{}
	for line, row := range rows {
		invoked, badStart := strconv.ParseInt(row[1], 10, 64)
		returned, badEnd := strconv.ParseInt(row[2], 10, 64)
		if err := errors.Join(badStart, badEnd); err != nil {
			return nil, fmt.Errorf("%s, line %d: %w", path, line+1, err)
		}
		operation := porcupine.Operation{Call: invoked, Return: returned, Input: step{row[3], row[4], row[5]}}
		histories[row[0]] = append(histories[row[0]], operation)
	}
	return histories, nil
}
