# Runs one part of a restore. The arguments are the name of a function, and the arguments of that function.
# shellcheck disable=SC2154 # common.sh sets the variables.
said=$("$@" 2>&1)
status=$?
printf '%s\n' "$said" | grep -E '^(created|count|rows|kept|undone|warning)='
[ $status = 0 ] || fail load "$(printf '%s\n' "$said" | grep -Ev '^(created|undone)=')"
say state 'done'
