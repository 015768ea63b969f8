# The functions that deal with running database servers whose files tar would read. Such a copy mixes several moments.
# The mark dumped=DIRECTORY says that the run dumps the server of that directory. pause=CONTAINER gets a server's files copied
# while it is paused, for max-pause=SECONDS at most. With the option --time=CONTAINER too, such a copy is only measured.
# shellcheck disable=SC2154 # The files before this one set the variables.

# container_of PID prints the name of a process's container, or else its ID. It doesn't wake a Docker that is stopped.
container_of() {
	id=$(as root grep -Eo '[0-9a-f]{64}' "/proc/$1/cgroup" | tail -n 1)
	[ -n "$id" ] && ! grep -q "$id" /proc/self/cgroup || return
	{ [ ! -e /run/docker.pid ] || as root timeout 10 docker ps --filter "id=$id" --format '{{.Names}}'; } | grep . || printf '%.12s\n' "$id"
}

# reach KIND PID DIRECTORY prints how a server can be dumped: "source:SERVER", "container:NAME" or "other:".
reach() {
	if container=$(container_of "$2"); then echo "container:$container" && return; fi
	case $1 in
	postgresql)
		as root pg_lsclusters -h | while read -r version cluster _ _ _ data _; do
			! as root test "$data" -ef "$3" </dev/null || echo "source:$version/$cluster"
		done
		;;
	mariadb | mysql)
		# If the login is refused, the source will say how to allow it.
		shell=$(command -v mariadb || command -v mysql) &&
			{ ! data=$(as root "$shell" --protocol=socket -NBre 'select @@datadir') || as root test "$data" -ef "$3"; } && echo source:
		;;
	esac | grep -m 1 . || echo other:
}

# begin_pause PID freezes the cgroup of a process. Unlike `docker pause`, that leaves a container healthy. A unit of systemd does it,
# and ends the pause in time whatever becomes of this script. A container that somebody else has paused stays so.
begin_pause() {
	cgroup=/sys/fs/cgroup$(as root sed -n 's/^0:://p' "/proc/$1/cgroup") guard=
	[ -f "$cgroup/cgroup.freeze" ] || return
	if ! is_paused; then
		guard=alsbot-pause-$run-$1
		as root systemd-run -q --collect --unit "$guard" -p "WorkingDirectory=$cgroup" -p "ExecStopPost=/bin/sh -c 'echo 0 >cgroup.freeze'" \
			/bin/sh -c "echo 1 >cgroup.freeze && exec sleep $(marked max-pause)" || return
	fi
	for _ in $(seq 250); do is_paused && return; sleep 0.02; done
	return 1
}
is_paused() { grep -qx 'frozen 1' "$cgroup/cgroup.events"; }
end_pause() { [ -z "$guard" ] || as root systemctl stop "$guard"; }

# copy_paused CONTAINER PID DIRECTORY copies the files of a server, and fails unless they are of one moment.
# If the time was too short, it prints "overrun=CONTAINER MILLISECONDS". Compression comes after the pause.
copy_paused() {
	copy=$work/tree$3 is_whole='' guard=''
	{ can_use_copies && has_room_for "$3" && as root mkdir -p -- "${copy%/*}"; } || { say roomless "$1" && return 1; }
	# The pause is shorter with the files in the cache.
	as root find "$3" -xdev -type f -exec cat -- {} + >/dev/null

	begun=$(now)
	if grep -qxF "time=$1" "$temp/marks"; then
		as root cp -aT --reflink=auto -- "$3" "$copy"
		say overrun "$1 $(($(now) - begun))"
	elif begin_pause "$2"; then
		as root cp -aT --reflink=auto -- "$3" "$copy" && is_whole=yes
		is_paused || { is_whole='' && say overrun "$1 $(($(now) - begun))"; }
	fi
	end_pause

	[ -n "$is_whole" ] || { as root rm -rf -- "$copy"; return 1; }
	printf '%s\n' "$3" | walk_without "$temp/excluded" -print0 -false | sed -z "s,^,$work/tree," | as root xargs -0r rm -rf --
	printf '%s\n' "$3" >>"$temp/copied"
	say note "paused $1"
}

# is_listed_whole DIRECTORY reports whether a directory is one of the archive's paths, or is below one.
is_listed_whole() {
	while IFS= read -r path; do case $1/ in "${path%/}"/*) return 0 ;; esac; done <"$temp/paths"
	return 1
}

# live_servers prints "live=KIND REACH DIRECTORY" for each running server that the survey has found, unless it could be paused.
live_servers() {
	: >"$temp/running"
	sed -n 's/^server=//p' "$temp/contents" >"$temp/live"

	while read -r product pid directory; do
		{
			way=$(reach "$product" "$pid" "$directory")
			if grep -qxF "pause=${way#container:}" "$temp/marks" && is_listed_whole "$directory"; then
				! copy_paused "${way#container:}" "$pid" "$directory" || continue
			fi
			printf '%s\n' "$directory" >>"$temp/running"
			grep -qxF "dumped=$directory" "$temp/marks" || say live "$product $way $directory"
		} </dev/null 2>/dev/null
	done <"$temp/live"
}
