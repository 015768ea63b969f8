# Runs one part of a restore. The arguments are the name of a function, and the arguments of that function.
# shellcheck disable=SC2154 # common.sh sets the variables.

# The plan has only estimated the room. This process drops what is being loaded before the disk of the live data is full.
if [ "$1" = load ] && disk=$(data_dir 2>/dev/null); then
	while sleep 1 && kill -0 $$; do
		[ "$(room "$disk")" -gt 0 ] || { say full yes && clean; }
	done 2>/dev/null &
	trap 'kill $!' EXIT
fi
said=$("$@" 2>&1)
status=$?
printf '%s\n' "$said" | grep -E '^(created|count|warning)='
[ $status = 0 ] || fail "$1" "$(printf '%s\n' "$said" | grep -v '^created=')"
