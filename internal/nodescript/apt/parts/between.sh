# These functions find the versions that apt would take in the place of one that is pinned out.
# Lists are split on purpose, and other parts set further variables.
# shellcheck disable=SC2016,SC2086,SC2154

is_above() { [ "$1" != "$2" ] && dpkg --compare-versions "$1" gt "$2"; }

# Sets $policy to what apt-cache policy prints for the arguments, with the system's lists and with alsbot's. Either may be stale.
ask_policy() {
  policy=$($sudo env LC_ALL=C LANGUAGE= apt-cache $architectures policy "$@" 2>/dev/null) || return
  [ ! -d "$own/lists" ] || policy=$policy$newline$(unlocked apt-cache policy "$@") || :
}

# Sets $listed to each NAME=VERSION in $policy.
find_listed() {
  listed=$(feed "$policy" awk '
    /^[^ ]+:$/ { name = substr($1, 1, length($1) - 1) }
    /^     [^ ]/ { printf "%s=%s ", name, $1 }')
}

add_pin() { among "$1" "$pins" || pins="$pins$1 "; }

# Adds to $pins the listed or pinned versions of the package $1 that are above $2 and below $3.
add_between() {
  for one in $listed $undone; do
    if [ "${one%%=*}" = "$1" ] && is_above "${one#*=}" "$2" && is_above "$3" "${one#*=}"; then add_pin "$one"; fi
  done
}
