# shellcheck shell=bash
# Sourced by the scripts in this folder and in testing/. The caller defines `scratch`, the folder of what it writes.

say() {
  printf '%s: %3d s  %s\n' "${0##*/}" $SECONDS "$*"
}

# The reason comes last: of a long output often only the end is kept.
fail() {
  local log
  # shellcheck disable=SC2154 # the caller defines it
  for log in "$scratch"/*.log; do
    [ ! -e "$log" ] || printf '\n%s\n%s\n' "$log" "$(grep -v '^\s*at ' "$log" | tail -n 40)" >&2
  done
  printf '\n%s: %s\n' "${0##*/}" "$*" >&2
  exit 1
}

# await <seconds> <what> <command...>: until the command succeeds.
await() {
  local deadline=$((SECONDS + $1)) what=$2
  shift 2
  until "$@"; do
    [ $SECONDS -lt $deadline ] || fail "waited in vain for $what"
    sleep 0.2
  done
}

# The value of a property in the pom.xml of the current directory.
property() {
  sed -n "s:.*<$1>\(.*\)</$1>.*:\1:p" pom.xml | head -n 1
}

# port <number>: one that is free as a rule, and not that of another check which runs.
port() {
  echo $((20000 + $$ % 10000 + $1))
}

# copy_sources <project>: into $scratch/sources, without any build.
copy_sources() {
  mkdir "$scratch/sources"
  tar --create --directory "$1" --exclude=target --exclude=.git . | tar --extract --directory "$scratch/sources"
}

# The directories of the modules that a release contains, below the current directory.
published_modules() {
  local pom
  for pom in */*/pom.xml; do
    grep -q '<maven.deploy.skip>true' "$pom" || dirname "$pom"
  done
}

# is_internal <source file>: whether the type or its package is annotated as internal.
is_internal() {
  grep -qsx '@ApiStatus.Internal' "$1" "${1%/*}/package-info.java"
}

# broken_links <Markdown file>: prints its relative links to files that do not exist.
broken_links() {
  local link
  # shellcheck disable=SC2016 # the backticks are Markdown
  sed -E '/^ *```/,/^ *```/d; s/`[^`]*`/code/g' "$1" | { grep -oE '\]\([^):[:space:]]+\)' || true; } | sed 's/^](//; s/)$//' |
    while read -r link; do [ -e "${1%/*}/${link%%#*}" ] || echo "$link"; done
}

# The site's style and script depend on the HTML of this version, and every build of an archive must give the same bytes.
mdbook_version=0.5.2

require_mdbook() {
  local found
  found=$(mdbook --version 2>/dev/null) || found=none
  [ "$found" != "mdbook v$mdbook_version" ] || return 0
  cat >&2 <<EOF
${0##*/}: building the site needs mdBook $mdbook_version on the PATH, but found ${found#mdbook v}. Install it with one of these commands:

  cargo install mdbook --version $mdbook_version --locked
  micromamba create --name mdbook --channel conda-forge mdbook=$mdbook_version && micromamba activate mdbook
EOF
  exit 69
}
