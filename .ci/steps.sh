# shellcheck shell=bash
# The checks that .ci/run chooses from, one function each, followed by their helpers. A step NAME:ARGUMENT calls the function
# NAME with that argument. Each step runs in a process of its own, in the root of the project, with `set -euo pipefail`,
# and with the home of JDK 25 in `jdk`.
#
# `.ci/run --list` describes a step with the first sentence of its function's comment, or with the line of that comment that
# starts with the step's name and a colon.

# Where CI keeps the tools that it installs from conda-forge or unpacks from apt.
tools=${XDG_CACHE_HOME:-$HOME/.cache}/dengine-ci

# Runs with faults end before the optimizing compiler pays off for their clients.
export DENGINE_CHAOS_OPTS=-XX:TieredStopAtLevel=1

# Builds everything and runs the quick tests, as the README tells a newcomer to. They include short simulations, and the
# comparison with the documented API of the latest release.
verify() {
  maven --fail-at-end "$new_jars" verify || print_failed_tests
}

# The jars and test classes that the other steps use. .ci/run calls it if `verify` has not built them.
build() {
  maven -q -DskipTests "$new_jars" package
}

# The scripts take the newer of an ordinary jar and one built with -Dfast, so even an unchanged jar is written again.
new_jars=-Dmaven.jar.forceCreation=true

# Compiles as a Maven on an older Java does, with one process for each module. Only such a compiler checks the links in
# comments, so a broken link would otherwise fail for users first.
forked-build() {
  mvn -B -ntp -q -Dbuild.folder=target/forked -Dcompiler.fork=true -Dtoolchain.phase=validate -Dmaven.test.skip compile
}

# Runs the quick tests that read a document. They are part of `verify`, so they run only after a change to documents alone.
docs() {
  test_sources | xargs grep -lE '"([./]*(docs\b|README)|\.md")' | run_tests docs
}

# Runs the tests that are tagged `medium`, including the architecture rules and longer simulations. Those of the command line
# would make the gate too long, so they are left to `slow-tests:cli`.
medium-tests() {
  comm -23 <(test_sources | sort) <(tests_in cli | sort) | run_tests medium -Pmedium
}

# slow-tests:core: Runs the slow tests of Raft, the engine, storage and the stores.
# slow-tests:node: Runs the slow tests of the embedded node, the server and their protocols.
# slow-tests:cli: Runs the medium and slow tests of the command line.
# slow-tests:testkit: Runs the slow tests of the test kit, except for its simulations.
# slow-tests:scenarios: Runs the long simulations of single features, and requires the simulator to find injected bugs.
# slow-tests:other: Runs the slow tests of the SDK, the Spring Boot starter, the examples and the test tools.
slow-tests() {
  local tags=slow
  [ "$1" != cli ] || tags='medium | slow'
  tests_in "$1" | run_tests "slow-$1" -Pslow -Dgroups="$tags"
}

# Runs all simulations of tables with seven times their usual seeds.
tables-simulation() {
  tests_in tables | run_tests tables -Pfull -Dseeds.factor=7 "${patient[@]}"
}

# Simulates 500 lives of a service, and prints the pairs of features that have not met in them.
life-simulation() {
  tests_in life | run_tests life -Pslow -Dgroups=slow "${patient[@]}"
  cat testing/testkit/target/life-pairs.txt
}

# These simulations run at a low priority, so other steps can keep them waiting for longer than the usual time limits allow.
patient=(-Dtest.timeout.seconds=14400 -Djunit.jupiter.execution.timeout.{test,testtemplate}.method.default=2h)

tests_in() {
  local file
  for file in $(test_sources); do
    [ "$(group_of "$file")" != "$1" ] || echo "$file"
  done
}

test_sources() {
  find {examples,{core,node,sdk,testing}/*,testing/*/*}/src/test/java -name '*Test.java'
}

# run_tests <name> <Maven options...>: runs the test classes whose source files are listed on standard input.
run_tests() {
  local file modules=() includes=$PWD/target/ci/tests-$1.txt
  mkdir -p target/ci
  : >"$includes"
  while read -r file; do
    echo "${file#*/src/test/java/}" >>"$includes"
    [[ " ${modules[*]} " == *" ${file%%/src/*} "* ]] || modules+=("${file%%/src/*}")
  done
  maven_tests "${@:2}" -Dsurefire.includesFile="$includes" --projects "$(IFS=, && echo "${modules[*]}")" --also-make
  [ -n "$(find "${modules[@]}" -path '*/target/surefire-reports/TEST-*.xml' -newer "$includes")" ] || fail "no test of $1 ran"
}

# Every test is in exactly one group.
group_of() {
  case $1 in
    core/*) echo core ;;
    node/cli/*) echo cli ;;
    node/spring/*) echo other ;;
    node/*) echo node ;;
    */TablesSimulationTest.java | */BacklogSimulationTest.java | */IndexesSimulationTest.java) echo tables ;;
    */LifeSimulationTest.java) echo life ;;
    testing/testkit/*/simulation/* | testing/testkit/*/InjectedBugTest.java | testing/testkit/*/ClusterSimulationTest.java) echo scenarios ;;
    testing/testkit/*) echo testkit ;;
    *) echo other ;;
  esac
}

# Runs all tests of the Java 17 modules on Java 17, and the quick and medium tests of the Java 21 modules on Java 21.
older-java() {
  local java17 java21
  java17=$(find_java 17) || { apt_install openjdk-17-jdk-headless && java17=$(find_java 17); } || skip "no JDK 17"
  java21=$(provide_java21) || skip "no JDK 21"
  rm -rf ./*/*/target/surefire-reports-{older-java,java21}
  maven_tests -Pfull -Djava17.home="$java17" -Djava21.home="$java21"
  check_tested_on 17 older-java sdk/{api,json,tls,client} node/spring
  check_tested_on 21 java21 core/* node/{grpc,embedded,etcd,spring} testing/testkit
}

maven_tests() {
  maven --fail-at-end -Dmaven.compiler.useIncrementalCompilation=false "$@" test || print_failed_tests
}

# On JDK 25, one warm compiler inside Maven builds all modules.
maven() {
  JAVA_HOME=${jdk:?} MAVEN_OPTS="${MAVEN_OPTS:-} --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow" \
    mvn -B -ntp "$@"
}

# check_tested_on <version> <suffix of the reports> <modules...>: each report has the system properties of its JVM.
check_tested_on() {
  local module
  for module in "${@:3}"; do
    grep -qs "name=\"java.specification.version\" value=\"$1\"" "$module/target/surefire-reports-$2"/TEST-*.xml ||
      fail "the tests of $module did not run on Java $1"
  done
}

# Checks all code and tests with the compiler's warnings, Error Prone, NullAway, Checkstyle and the formatter. This includes the
# comparison with other Raft engines, which no other step builds.
lint() {
  [ -x "$jdk/bin/javac" ] || fail "$jdk has no compiler; set DENGINE_JAVA_HOME to a JDK 25 or newer"
  MAVEN_OPTS="${MAVEN_OPTS:-} $(<.ci/error-prone.options) -XX:+UseSerialGC -Xmn512m" \
    maven -Plint,peers --projects '!sdk/bom' test-compile
}

# Builds the Javadoc, which must have a comment for every type and member of the API, and no internal type. `publication`
# checks the Javadoc of the single modules.
javadoc() {
  dist/javadoc
}

# Runs ShellCheck on every shell script that .ci/unchecked-scripts does not list.
scripts() {
  local file files=()
  command -v shellcheck >/dev/null || apt_install shellcheck || skip "no ShellCheck"
  while read -r file; do
    if [ -f "$file" ] && { [[ $file == *.sh ]] || head -n 1 "$file" | grep -aqE '^#!.*[/ ](ba|da)?sh( |$)'; }; then
      files+=("$file")
    fi
  done < <(git ls-files --cached --others --exclude-standard | grep -vFxf .ci/unchecked-scripts)
  shellcheck --external-sources "${files[@]}"
}

# Starts bin/dengine in every supported way, and follows the README's quick start.
launcher() {
  check_starts
  check_quick_start
}

# The launcher from a folder and through a link, as it is installed; with options that conflict with its own; and its refusal
# of a Java that is too old.
check_starts() {
  local scratch
  scratch=$(mktemp -d)
  ln -s "$PWD/bin/dengine" "$scratch/dengine"
  (cd "$scratch" && ./dengine --version) || fail "bin/dengine does not start through a link"
  DENGINE_OPTS=-Xlog:class+load bin/dengine --version >"$scratch/out"
  grep -q 'dengine.cli.Root source: shared objects file' "$scratch/out" ||
    fail "bin/dengine does not start with what the build recorded of a start, see node/cli/target/train.log"
  local option variable
  for option in -Xshare:{off,on,auto} -XX:SharedArchiveFile="$scratch/none" -XX:AOTMode={off,on} -XX:+Use{Z,G1,Parallel}GC; do
    for variable in DENGINE_OPTS _JAVA_OPTIONS; do
      env "$variable=$option" bin/dengine --version >"$scratch/out" 2>&1 || fail "$option stops bin/dengine: $(<"$scratch/out")"
      ! grep -vE '^(dengine|Java|Picked up) ' "$scratch/out" || fail "bin/dengine prints a warning with $option"
    done
  done
  mkdir -p "$scratch/old/bin"
  printf 'JAVA_VERSION="17.0.1"\n' >"$scratch/old/release"
  printf '#!/bin/sh\n' >"$scratch/old/bin/java"
  chmod +x "$scratch/old/bin/java"
  local code=0
  DENGINE_JAVA_HOME=$scratch/old bin/dengine --version >"$scratch/out" 2>&1 || code=$?
  [ "$code" = 78 ] || fail "bin/dengine on Java 17 ended with $code instead of 78"
  grep -q 'DENGINE_JAVA_HOME' "$scratch/out" || fail "bin/dengine does not say how to choose a Java"
  rm -r "$scratch"
}

# Starts bin/dengine in a checkout without a build, which it must build with a profile of its own.
first-build() {
  local scratch
  scratch=$(mktemp -d)
  git ls-files -z --cached --others --exclude-standard | tar --create --null --ignore-failed-read --files-from - |
    tar --extract --directory "$scratch"
  DENGINE_OPTS=-Xlog:class+load "$scratch/bin/dengine" --version >"$scratch/out" 2> >(tee "$scratch/progress" >&2)
  grep -q 'dengine.cli.Root source: shared objects file' "$scratch/out" || fail "the first build recorded no startup cache"
  grep -q 'building dengine-cli' "$scratch/progress" || fail "the first build did not report its progress"
  rm -r "$scratch"
}

# The first minute of the README: a cluster, a write and a read from another terminal, and nothing left behind.
check_quick_start() {
  local scratch dev line
  scratch=$(mktemp -d)
  # The commands find the cluster through a file in here; a cluster of the user's own stays untouched.
  export XDG_STATE_HOME=$scratch/state
  bin/dengine dev >"$scratch/dev.log" 2>&1 &
  dev=$!
  trap 'kill "$dev" 2>/dev/null || true' EXIT
  await 120 "bin/dengine dev to have a leader" grep -q 'In another terminal' "$scratch/dev.log" ||
    fail "$(tail -n 40 "$scratch/dev.log")"
  bin/dengine put greeting hello
  line=$(bin/dengine get greeting)
  [ "$line" = hello ] || fail "get greeting printed '$line' instead of 'hello'"
  kill -TERM "$dev"
  await 60 "bin/dengine dev to end" gone "$dev"
  trap - EXIT
  [ ! -e "$scratch/state/dengine/dev" ] || fail "bin/dengine dev left its announcement behind"
  rm -r "$scratch"
}

# Tests the web console in Chromium and in Firefox.
page() {
  provide_browser
  command -v firefox-esr >/dev/null || command -v firefox >/dev/null || apt_install --no-install-recommends firefox-esr || true
  testing/acceptance/console/check
}

# Builds the server's archive, runs it without an installed Java and on a CPU without AVX, and opens its manual in Chromium.
archive() {
  local unpacked
  provide_mdbook
  provide_browser
  dist/build
  dist/check
  unpacked=$(mktemp -d)
  tar --extract --gzip --strip-components 1 --directory "$unpacked" --file dist/target/dengine-*-linux-*-no-java.tar.gz
  testing/acceptance/site/check "$unpacked"
  rm -r "$unpacked"
  [ "$(uname -m)" = x86_64 ] || skip "the check of an older CPU needs x86-64"
  command -v qemu-x86_64 >/dev/null || apt_install --no-install-recommends qemu-user || skip "no qemu-user"
  dist/check-older-cpu
}

# Follows the manual's procedures for operators command by command, with the archive, TLS and users.
runbooks() {
  command -v jq >/dev/null || apt_install jq || skip "no jq"
  command -v rsync >/dev/null || apt_install rsync || skip "no rsync"
  provide_archive
  testing/acceptance/deployments/check-runbooks
}

# Follows the manual to undo a bad release, and to rebuild a cluster from a copy of its continuous backup.
point-in-time() {
  command -v jq >/dev/null || apt_install jq || skip "no jq"
  command -v rsync >/dev/null || apt_install rsync || skip "no rsync"
  provide_archive
  testing/acceptance/deployments/check-runbooks point-in-time
}

# Follows the manual to move tables from a real PostgreSQL server, loads CSV exports into one, and mirrors Conduit to one.
from-postgres() {
  local initdb='/usr/lib/postgresql/*/bin/initdb'
  if ! command -v initdb >/dev/null; then
    compgen -G "$initdb" >/dev/null || apt_install --no-install-recommends postgresql || skip "no PostgreSQL"
    PATH=$(dirname "$(compgen -G "$initdb" | sort -V | tail -n 1)"):$PATH
  fi
  PATH=$PWD/bin:$PATH
  POSTGRESQL_JAR=$(compgen -G "$PWD/testing/bench/target/lib/postgresql-*.jar") || fail "the build has not copied the JDBC driver"
  export POSTGRESQL_JAR
  printf '%s\n' node/cli/src/test/java/dengine/cli/service/Postgres{Runbook,Export,Mirror}Check.java | run_tests postgres
}

# Runs the embedded example, the test kit, a failover and backups on a JDK for Windows, under Wine.
windows() {
  provide_archive
  testing/acceptance/deployments/check-windows
}

# Builds and runs Maven and Gradle projects that use the libraries, outside of the checkout.
applications() {
  local java21
  java21=$(provide_java21) || skip "no JDK 21"
  provide_gradle
  testing/acceptance/deployments/check-applications "$java21"
}

# Runs the jars beside the library versions that an application may choose, and packed into a single jar.
linkage() {
  local kind
  provide_gradle
  for kind in versions combinations single-jar; do testing/compatibility/linkage/check "$kind"; done
}

# Publishes a signed release to a local repository, checks its Javadoc, and builds the examples against it.
publication() {
  provide_gradle
  # The check reports the skip if GnuPG is still missing.
  command -v gpg >/dev/null || apt_install gnupg || true
  command -v gpgv >/dev/null || apt_install gpgv || true
  testing/acceptance/deployments/check-publication
}

# conduit:tests: Runs the tests of the Spring Boot example, and the linter on it.
# conduit:cluster: Runs three instances of that example with its production settings, and kills the leader.
conduit() {
  testing/acceptance/deployments/check-conduit "$1"
}

# Follows docs/tutorial.md as written, from an empty directory to a restore.
tutorial() {
  provide_gradle
  testing/acceptance/deployments/check-tutorial
}

# Kills, replaces, upgrades and restores the nodes of a custom state machine under load. Every acknowledged command must be
# applied exactly once.
replicas() {
  testing/acceptance/deployments/check-replicas
}

# Takes a service with tables through leader kills, a wiped disk, three releases, a full quota and a restore, on both stores.
tables() {
  testing/acceptance/deployments/check-tables
}

# Gives locks to remote workers from a cluster of Spring Boot processes, while these fail and grow in number.
embedded-cluster() {
  testing/acceptance/deployments/check-embedded-cluster
}

# Checks that etcd's Go client and a Kubernetes API server keep their watches while nodes are killed and restarted.
etcd-clients() {
  provide_go
  testing/compatibility/etcd-clients/check-go-client
  PATH=$tools/kubernetes/bin:$PATH
  # The check reports the skip if a tool is still missing.
  [ -x "$tools/kubernetes/bin/kube-apiserver" ] || conda_install kubernetes kubernetes-server=1.34 || true
  command -v jq >/dev/null || apt_install jq || true
  testing/compatibility/etcd-clients/check-kubernetes
}

# Follows the recipes for containers and Kubernetes, with namespaces in place of both. Ends with 77 where root is missing.
image() {
  provide_archive
  testing/acceptance/deployments/check-image
}

# Injects faults of every kind into three servers, and checks the histories that their clients recorded.
chaos() {
  testing/faults/chaos/run chaos --seconds 40 --min-events 3000 --max-seconds 600 --seed 1 --service no
}

# Injects the same faults into applications with tables, and has Porcupine check the histories of the service and of the keys.
# That independent checker must also reject each history after it has been corrupted.
chaos-tables() {
  local source=testing/faults/chaos/porcupine history=$PWD/target/ci/chaos-history.csv
  provide_go
  export CGO_ENABLED=0
  [ -z "$("$(go env GOROOT)/bin/gofmt" -l $source)" ] || fail "run gofmt -w $source"
  go -C $source vet .
  mkdir -p target/ci
  testing/faults/chaos/run chaos --seconds 40 --min-events 3000 --max-seconds 600 --seed 1 --history "$history"
  go -C $source run . registers "$history"
}

# Checks that a client is still served while greedy clients want more memory than the nodes have.
crowd() {
  testing/faults/chaos/run crowd --seconds 15 --watches 2000
}

# Restarts nodes behind nginx and HAProxy, under HTTP callers, stalled streams and browsers. The proxies are set up as in
# docs/deployment.md.
proxies() {
  provide_browser
  provide_server nginx
  provide_server haproxy
  testing/faults/chaos/run proxies
}

# Gives a million users an index that ignores case, in a rolling update under load.
index-rollout() {
  testing/faults/chaos/run index-rollout
  testing/faults/chaos/run index-rollout --duplicates
}

# Resizes and restarts a cluster under load, checks the log's bound, and interrupts a follower's snapshot transfer.
operations() {
  testing/faults/chaos/run grow --seconds 20 --seed 1
  testing/faults/chaos/run rolling --clients 2 --tls
  testing/faults/chaos/run log-bound --seconds 15
  testing/faults/chaos/run catch-up --gigabytes 0.125 --snapshot-gigabytes 0.03125 --interruptions 2 --seed 1
}

# Simulates whole nodes under every fault at once, and checks that a seed always gives the same trace. The seeds are fixed, so
# that a failure comes from the change.
small-simulation() {
  testing/testkit/run simulate --seeds 25 --from 2000000 --threads 2 --twice
}

# Simulates whole nodes with enough seeds that every rare event must occur.
simulation() {
  testing/testkit/run simulate --seeds 100 --from 3000000 --threads 2
  testing/testkit/run simulate --seeds 1000 --from 1000000 --threads 2 --marks
}

# Feeds malformed input to every decoder at a trust boundary.
fuzz() {
  testing/faults/fuzz/run --inputs 5000 --seed 1
}

# Opens the data that the latest release stored, and checks that none of its flags, settings, metrics, routes and RPCs is gone.
# `verify` compares classes and methods.
released() {
  testing/compatibility/released/run check "$1"
}

# Opens the data that each earlier release stored. For a single one, use `testing/compatibility/released/run check VERSION`.
earlier-releases() {
  local version failed=()
  for version in $(cd testing/compatibility/released/data && printf '%s\n' * | sort -V | sed '$d'); do
    testing/compatibility/released/run check "$version" || failed+=("$version")
  done
  [ ${#failed[@]} = 0 ] || fail "the archives of these releases did not pass: ${failed[*]}"
}

# environments:gate: Runs one full application and the released programs as a module, on Java 21 and virtual threads.
# environments:release: Runs that application in the other supported environments, and calls it from Python and TypeScript.
environments() {
  local java21
  java21=$(provide_java21) || skip "no JDK 21"
  if [ "$1" = release ]; then
    python3 -m pip --version >/dev/null 2>&1 || apt_install python3-pip || skip "no pip"
    command -v npm >/dev/null || apt_install npm || skip "no npm"
  fi
  testing/compatibility/environments/check --java21 "$java21" "$1"
}

# Runs the released programs on the latest release, and the same class files on this build. Those that need an upgrade step must pass
# after it.
binaries() {
  local old
  old=$(testing/compatibility/released/build-release "$1")
  testing/compatibility/released/run binaries "$old"
}

# Upgrades a cluster of the latest release node by node under load, with a held cluster version and a rollback.
upgrade() {
  local old
  old=$(testing/compatibility/released/build-release "$1")
  testing/faults/chaos/run upgrade --from "$old/bin/dengine" --seed 1 --hold yes
}

# Repeats that upgrade with TLS, once with a cluster version that rises automatically, and once with a held one. The first run has
# the optimizing compiler, so its nodes do not start without the JVM options in the changelog.
upgrade-variants() {
  local old
  old=$(testing/compatibility/released/build-release "$1")
  testing/faults/chaos/run upgrade --from "$old/bin/dengine" --seed 1 --tls --hold no --c2
  testing/faults/chaos/run upgrade --from "$old/bin/dengine" --seed 1 --tls --hold yes
}

# Races the hand-offs and publications that use no locks on this machine's cores, with jcstress.
races() {
  testing/faults/stress/run -iters 1 -time 150 -sc false
}

# Searches the workers and locks for lost wake-ups, with Fray. Ends with 77 except on Linux on x86-64.
wake-ups() {
  testing/faults/stress/fray/run
}

# Makes writes and syncs fail or stall under running nodes, which must lose no acknowledged write. Ends with 77 where strace or
# root is missing.
disk-faults() {
  testing/faults/chaos/run disk-failure
  testing/faults/chaos/run disk-faults --rounds 3 --seed 1
}

# Cuts the power of a whole cluster of applications with keys and tables, on both stores. First, their checker must reject wrong
# histories. Ends with 77 where loop devices or root are missing.
power-cut() {
  provide_go
  CGO_ENABLED=0 go -C testing/faults/chaos/porcupine test .
  testing/faults/chaos/run power-cut --cuts 2 --seed 1
}

# Cuts the power of servers, and during and just after snapshot transfers. The second run proves that this check can fail: with
# deferred syncs, the cuts must lose something.
power-cut-variants() {
  provide_go
  testing/faults/chaos/run power-cut --cuts 2 --seed 1 --service no
  testing/faults/chaos/run power-cut --cuts 2 --seed 1 --expect-loss yes
  testing/faults/chaos/run power-cut --cuts 3 --seed 1 --during-transfer yes
}

# apt_install <options and packages...>: only in CI. Lanes take turns, because apt does not wait for another apt.
apt_install() {
  [ "${CI:-}" = true ] && [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null &&
    DEBIAN_FRONTEND=noninteractive flock /var/lock/dengine-ci-apt sh -c 'apt-get update -qq && apt-get install -y -qq "$@"' sh "$@" >/dev/null
}

# conda_install <directory in $tools> <package>: only in CI.
conda_install() {
  [ "${CI:-}" = true ] && command -v micromamba >/dev/null &&
    micromamba create --quiet --yes --prefix "$tools/$1" --no-deps --channel conda-forge "$2" >&2
}

# Builds the archives, unless the one with a Java runtime is newer than every build of the command. A broken link in any
# document fails that build, which must not be recorded as a failure of a step that does not read the document.
provide_archive() {
  local archive
  archive=$(compgen -G 'dist/target/dengine-*-linux-*64.tar.gz') || archive=
  [ -n "$archive" ] && [ -z "$(find node/cli/target -name 'dengine-cli-*.jar' -newer "$archive")" ] ||
    { provide_mdbook && dist/build; } || skip "the archive does not build; see the step archive"
}

# Lanes take turns, because two of them may need mdBook at once. dist/checks.sh requires this version.
provide_mdbook() {
  PATH=$tools/mdbook/bin:$PATH
  mkdir -p "$tools"
  (flock 9 && { [ "$(mdbook --version 2>/dev/null)" = 'mdbook v0.5.2' ] || conda_install mdbook mdbook=0.5.2; }) 9>"$tools/mdbook.lock" ||
    skip "no mdBook 0.5.2"
}

# The checks report the skip if the browser is still missing.
provide_browser() {
  command -v chromedriver >/dev/null || apt_install chromium chromium-driver || true
}

# provide_server <package>: puts the program of that name on the PATH. CI only unpacks the package and its missing
# dependencies, because installing it would start a system service.
provide_server() {
  local home=$tools/$1 packages package
  PATH=$PATH:/usr/sbin
  ! command -v "$1" >/dev/null || return 0
  PATH=$PATH:$home/usr/sbin
  LD_LIBRARY_PATH=${LD_LIBRARY_PATH:+$LD_LIBRARY_PATH:}$home/usr/lib/$(uname -m)-linux-gnu
  export LD_LIBRARY_PATH
  ! "$1" -v >/dev/null 2>&1 || return 0
  packages=$(mktemp -d)
  chmod a+rx "$packages" # apt downloads as another user
  mkdir -p "$home" "$packages/partial"
  apt_install --download-only --no-install-recommends -o Dir::Cache::archives="$packages" "$1" || skip "no $1"
  for package in "$packages"/*.deb; do dpkg-deb --extract "$package" "$home"; done
  rm -r "$packages"
}

# Lanes take turns, because two of them may need Go at once.
provide_go() {
  PATH=$PATH:$tools/go/go/bin
  mkdir -p "$tools"
  (flock 9 && { command -v go >/dev/null || conda_install go 'go>=1.26'; }) 9>"$tools/go.lock" || skip "no Go"
}

# Without Gradle, the checks run everything else and then report the skip.
provide_gradle() {
  PATH=$tools/gradle/bin:$PATH
  [ -x "$tools/gradle/bin/gradle" ] || conda_install gradle 'gradle>=9.1' || true
}

provide_java21() {
  find_java 21 || { conda_install jdk21 openjdk=21 && find_java 21; }
}

# find_java <version>: prints the home of a JDK of exactly that version.
find_java() {
  local home
  for home in "${JAVA_HOME:-}" /usr/lib/jvm/* "$HOME"/.sdkman/candidates/java/* "$tools/jdk$1/lib/jvm"; do
    if grep -qs "^JAVA_VERSION=\"$1[.\"]" "$home/release" && [ -x "$home/bin/java" ]; then
      echo "$home"
      return
    fi
  done
  return 1
}

# Prints the end of the output of each failed test class, which Maven keeps in files, and then fails.
print_failed_tests() {
  local result
  grep -ls 'FAILURE!' {*,*/*,testing/*/*}/target/surefire-reports*/*.txt | while read -r result; do
    [ ! -e "${result%.txt}-output.txt" ] || tail -v -n 40 "${result%.txt}-output.txt" | cut -c 1-300
    head -v -n 20 "$result" | cut -c 1-300
  done
  return 1
}

gone() {
  ! kill -0 "$1" 2>/dev/null
}

# await <seconds> <what> <command...>: until the command succeeds.
await() {
  local deadline=$((SECONDS + $1)) what=$2
  shift 2
  until "$@"; do
    if [ $SECONDS -ge $deadline ]; then
      echo "ci: waited in vain for $what" >&2
      return 1
    fi
    sleep 0.2
  done
}

fail() {
  echo "ci: $*" >&2
  exit 1
}

# Ends a step that lacks a tool or a permission. The other steps still run, but the run as a whole does not pass.
skipped=77
skip() {
  echo "SKIPPED: $*"
  exit $skipped
}
