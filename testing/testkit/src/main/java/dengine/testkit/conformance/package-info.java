/// Conformance suites: the rules that every state machine and every storage engine must follow, as
/// checks for implementations of your own.
///
/// [dengine.testkit.conformance.StateMachineConformance] and
/// [dengine.testkit.conformance.StorageEngineConformance] make a
/// [dengine.testkit.conformance.Conformance] of what is described by a
/// [dengine.testkit.conformance.StateMachineSubject] or a
/// [dengine.testkit.conformance.StorageSubject]. It needs no test framework; with JUnit,
/// [dengine.testkit.conformance.ConformanceTest] shows one test per rule.
@NullMarked
package dengine.testkit.conformance;

import org.jspecify.annotations.NullMarked;
