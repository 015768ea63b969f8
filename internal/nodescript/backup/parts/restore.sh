# Runs one part of a restore. The arguments are the request's flags, the name of a function, and the arguments of that function.
# shellcheck disable=SC2154,SC2034 # The files before this one share the variables.
case $1 in *beside*) beside=yes ;; *) beside= ;; esac
case $1 in *partial*) partial=yes ;; *) partial= ;; esac
shift

is_bare() {
	found=$(exists) && { [ "$found" = 0 ] || found=$(count_own_tables); } || return
	[ "$found" = 0 ] || { echo 'the database has got tables meanwhile' && return 1; }
}

# fill DUMP ACCOUNTS KEPT ASIDE loads a database that is absent or has no tables, and counts its tables. KEPT and ASIDE are for switch.
fill() {
	is_bare || return
	if [ "$rights" = limited ]; then
		fill_in_place "$1" || return
	else
		clean && mkdir -- "$temp" && load "$1" "$2" && is_bare && switch "$staging" "$3" "$4" || return
		(name=$3 && is_bare && drop_database) >/dev/null 2>&1 || note aside "$3"
	fi
	count
}

# replace FROM KEPT ASIDE is switch for one database of a stack. It does nothing if an undo finds no database FROM.
replace() {
	found=$(name=$1 && exists) || return
	[ "$found" != 0 ] || { [ "$1" != "$staging" ] && return; } || { echo 'the loaded database is gone' && return 1; }
	switch "$@" && count
}

# Each database of a stack has a run ID of its own, for which nothing has made a directory.
case $1 in load | replace) must directory mkdir -p -- "$temp" ;; esac

# The plan has only estimated the room. This process drops what is being loaded before the disk of the live data is full.
if { [ "$1" = load ] || [ "$1" = fill ]; } && disk=$(data_dir 2>/dev/null); then
	while sleep 1 && kill -0 $$; do
		[ "$(room_of_server "$disk")" != 0 ] || { say full yes && clean; }
	done 2>/dev/null &
	trap 'kill $!' EXIT
fi
# A failover may have happened while the backup was loaded.
if [ "$1" = switch ] || [ "$1" = set_beside ] || [ "$1" = fill ] || [ "$1" = replace ]; then
	[ "$(replication 2>/dev/null | grep -E '^(readonly|source)=' | cut -d = -f 1 | sort -u | wc -l)" -lt 2 ] || fail replica
fi
must "$1" "$@"
printf '%s\n' "$said" | sed -n '/^count=/p'
