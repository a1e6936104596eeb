# shellcheck shell=bash
# Sourced by testing/acceptance/deployments/check-runbooks, in a subshell inside its namespaces: the procedures for the data of
# services. Production is three processes of Site.java on RocksDB. The arguments are the procedures to run.

export PRODUCTION=127.0.0.1:9181 STAGING=127.0.0.1:9281
export DENGINE_ENDPOINTS=$PRODUCTION,127.0.0.1:9182,127.0.0.1:9183
export DENGINE_JAVA_HOME=${jdk:?} project=${project:?} PATH=/mnt/bin:$PATH

# The manual's generated script needs a program instead of the function. On a busy machine, calls need a longer timeout.
unset -f dengine
mkdir /mnt/bin
cat >/mnt/bin/dengine <<'END'
#!/bin/sh
case "$*" in
  'snapshot verify '* | 'snapshot restore '* | 'snapshot replay '* | 'snapshot changes '*) ;;
  *) set -- "$@" --timeout 90s ;;
esac
exec "$project/bin/dengine" "$@"
END
chmod +x /mnt/bin/dengine

# start_application <name> <file for mails> <setting>...
start_application() {
  "$jdk/bin/java" -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED \
    -XX:+IgnoreUnrecognizedVMOptions -XX:+UnlockDiagnosticVMOptions -XX:-ReduceAllocationMerges \
    -cp "classes:$libraries" Site "${@:2}" storage.state_machine=rocksdb cluster.serve_clients=true \
    monitoring.{service,data}_tools=true raft.election.election_timeout_min=2s >"/mnt/$1.log" 2>&1 &
}

await_application() {
  await 300 "$1 to start" grep -qs 'the application is ready' "/mnt/$1.log"
}

stop_processes() {
  jobs -pr | xargs -r kill -KILL
  wait 2>/dev/null
}

# start-production [<setting>...]
start-production() {
  local id root=$project
  . bin/built-jar.sh
  find_jar node/cli
  # Without a configuration, Logback would log every request.
  libraries=$(printf '%s\n' "$(dirname "${jar:?build the project first}")"/lib/*.jar | grep -vE '/(logback-|slf4j-jdk)' | paste -sd :)
  mkdir /mnt/services
  cd /mnt/services || exit
  "$jdk/bin/javac" -J-XX:TieredStopAtLevel=1 -cp "$libraries" -d classes "$root/testing/acceptance/deployments/runbooks/Site.java"
  touch production.mail
  for id in 1 2 3; do
    start_application site$id production.mail cluster.{node_id=$id,db_root_dir=site$id,listen_address=127.0.0.1:918$id} \
      cluster.initial_cluster=1=$PRODUCTION,2=127.0.0.1:9182,3=127.0.0.1:9183 "$@"
  done
  for id in 1 2 3; do await_application site$id; done
}

# save <name>:<email>:<age>...: through the application's own command.
save() {
  local users
  users=$(printf '%s\n' "$@" | jq -Rnc '[inputs / ":" | {(.[0]): {email: .[1], age: (.[2] | tonumber)}}] | {users: add}')
  logged dengine service submit site Save "$users" --idempotency-key "save-$((++saves))" || fail "cannot save $*"
}
saves=0

# Bob corrects his address during the repair. Cy's row is undamaged and newer than the backup, which lacks Di and Ed.
repair-rows() {
  local odd="-o'neil \$x"
  save "$odd:o@old:1" bob:bob@old:2 cy:cy@old:3 zoe:zoe@old:4
  follow backup
  save "$odd::1" bob::2 cy:cy@new:3 di:di@new:5 ed::6 zoe::40
  follow find-damage
  follow plan-repair
  save bob:bob@new:2
  follow repair-rows
  [ "$(tail -n 1 /mnt/transcript.log | jq -r .key)" = ed ] || fail "the repair does not show the row that is still damaged"
  require_users "$odd:o@old:1" bob:bob@new:2 cy:cy@new:3 di:di@new:5 ed::6 zoe:zoe@old:40
}

# require_users <name>:<email>:<age>...
require_users() {
  local rows
  rows=$(dengine service export site users 2>/dev/null | jq -r '"\(.key):\(.value.email):\(.value.age)"' | paste -sd ' ')
  [ "$rows" = "$*" ] || fail "the repair left: $rows"
  logged dengine service verify site || fail "the repair has damaged the index"
}

# The backup has no user. While the bad release runs, Zoe changes her address before she loses it, Di signs up, and
# Hal is damaged and then deleted. After the rollback, Bob corrects his address, Ed leaves, Flo signs up, and Cy changes her age.
undo-release() {
  local odd="-o'neil \$x" revision
  start-production backup.{directory=backups,continuous=true}
  await_backup backups 1
  save "$odd:o@old:1" bob:bob@old:2 cy:cy@old:3 ed:ed@old:6 hal:hal@old:8 zoe:zoe@old:4
  RELEASED=$(date '+%F %T.%3N')
  save "$odd::1" bob::2 cy::3 di:di@new:5 ed::6 zoe:zoe@new:4
  save hal:hal@old:9 zoe::40
  save hal::9
  logged dengine service delete site users hal || fail "cannot delete a user"
  revision=$(dengine put release fixed -o json | jq .revision)
  await 120 "the archive to have the damage" logged archived backups 1 "$revision"
  export BACKUP RELEASED FIXED
  BACKUP=$(compgen -G 'backups/dengine-*-node1-*.snap') FIXED=$(date '+%F %T.%3N')
  save bob:bob@new:2 cy::30 flo:flo@new:7
  logged dengine service delete site users ed || fail "cannot delete a user"
  await 120 "the archive to have the later work" logged archived backups 1 $((revision + 2))
  echo "left by an earlier attempt" | tee moment.snap >released.snap
  follow find-moment
  follow replay-moment
  [ "$(jq -r .value.email moment.jsonl | xargs)" = "$(echo {o,bob,cy,ed,hal,zoe}@old)" ] || fail "the replay missed the moment"
  follow last-good
  follow plan-repair
  follow repair-rows
  [ "$(tail -n 1 /mnt/transcript.log | jq -r .key)" = cy ] || fail "the repair does not show the row that is still damaged"
  [ "$(grep -c 'the row does not' /mnt/transcript.log)" = 3 ] || fail "the repair does not report the three rows that changed later"
  follow find-deleted
  follow import-deleted
  require_users "$odd:o@old:1" bob:bob@new:2 cy::30 di:di@new:5 flo:flo@new:7 hal:hal@old:9 zoe:zoe@new:40
}

random_address() {
  echo "$(head -c 27 /dev/urandom | base64 | tr +/ xy)@example.org"
}

# files_with <random address> <argument of grep>...
# LZ4 and RocksDB's prefix encoding replace only bytes that repeat, so the first copy of a random text in each block stays
# readable, except perhaps for a few bytes. Any third of it therefore counts, also in hexadecimal, as in RocksDB's log.
files_with() {
  local part patterns=()
  for part in "${1:0:12}" "${1:12:12}" "${1:24:12}"; do
    patterns+=(-e "$part" -e "$(printf %s "$part" | od -An -tx1 | tr -d ' \n')")
  done
  LC_ALL=C grep -rlaiFs "${patterns[@]}" "${@:2}" || true
}

# require_in_tables <random address> <id>: shows that the search can see into that member's compressed files.
require_in_tables() {
  [ -n "$(files_with "$1" --include='*.sst' "site$2")" ] || fail "the search misses a current row in the tables of node $2"
}

erase-user() {
  local id left kept EMAIL
  EMAIL=$(random_address) kept=$(random_address)
  # The other users make the blocks worth compressing.
  save "ada:$EMAIL:36" "adam:$kept:37" ad{1..200}:somebody@example.org:30
  await 120 "the first mail to Ada" grep -qF "$EMAIL, age=36" production.mail
  # This makes every member write the rows to table files. The next command puts the address back into the log.
  follow erase <<<erase
  save "ada:$EMAIL:37"
  logged dengine put /sessions/ada "$EMAIL" || fail "cannot store the session"
  await 120 "the second mail to Ada" grep -qF "$EMAIL, age=37" production.mail
  logged dengine snapshot save before-erasing.snap || fail "cannot take a backup"
  grep -qaF "$EMAIL" before-erasing.snap || fail "the search misses a current row in a backup"
  follow delete-user
  for id in 1 2 3; do require_in_tables "$EMAIL" $id; done
  follow erase <<<erase
  left=$(files_with "$EMAIL" site{1,2,3} /mnt/site?.log)
  [ -z "$left" ] || fail "the erased address is still in: $left"
  follow search-backup
  for id in 1 2 3; do require_in_tables "$kept" $id; done
}

# Without its mail server, production has pending events in each backup.
start-jobs() {
  rm production.mail
  logged dengine service submit jobs Start '{}' || fail "cannot start the jobs"
}

# printed <pattern>: the rest of the last line of output that matches.
printed() {
  sed -n "s/$1//p" /mnt/transcript.log | tail -n 1
}

drill() {
  rm backup.snap
  follow backup
  follow drill
  grep -q ticks jobs.jsonl || fail "the drill does not show the rows of the backup"
  bash -c "exec $(printed '^start_with  *')" >/mnt/drill.log 2>&1 &
  await 300 "the drill's node to report the pause" is_paused 127.0.0.1:19081
  kill $!
  ! is_paused $PRODUCTION || fail "production is paused too"
}

is_paused() {
  grep -q 'jobs.*paused' <<<"$(dengine status --endpoints "$1" 2>&1)"
}

staging() {
  local settings
  follow staging-copy
  stop_processes
  read -ra settings <<<"$(printed '.*its configuration must match: ')"
  touch staging.mail
  start_application staging staging.mail "${settings[@]}"
  await_application staging
  follow staging-check
  dengine service export jobs --endpoints $STAGING 2>/dev/null | cmp production.jsonl - || fail "a timer ran before the resume"
  [ ! -s staging.mail ] || fail "a consumer ran before the resume"
  follow staging-resume
  await 120 "the consumer to get production's pending event" grep -qx 'tick 1' staging.mail
  await 120 "production's timer to fire" grep -qx "tick $(jq '.value + 1' production.jsonl)" staging.mail
}

cd "$project" || exit
for procedure in "$@"; do
  say "services: $procedure"
  "$procedure"
done
stop_processes
