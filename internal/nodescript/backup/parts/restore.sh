# Runs one part of a restore. The arguments are the request's flags, the name of a function, and the arguments of that function.
# shellcheck disable=SC2154,SC2034 # The files before this one share the variables.
case $1 in *beside*) beside=yes ;; *) beside= ;; esac
case $1 in *partial*) partial=yes ;; *) partial= ;; esac
shift

# The plan has only estimated the room. This process drops what is being loaded before the disk of the live data is full.
if [ "$1" = load ] && disk=$(data_dir 2>/dev/null); then
	while sleep 1 && kill -0 $$; do
		[ "$(room_of_server "$disk")" != 0 ] || { say full yes && clean; }
	done 2>/dev/null &
	trap 'kill $!' EXIT
fi
# A failover may have happened while the backup was loaded.
if [ "$1" = switch ] || [ "$1" = set_beside ]; then
	[ "$(replication 2>/dev/null | grep -E '^(readonly|source)=' | cut -d = -f 1 | sort -u | wc -l)" -lt 2 ] || fail replica
fi
must "$1" "$@"
printf '%s\n' "$said" | sed -n '/^count=/p'
