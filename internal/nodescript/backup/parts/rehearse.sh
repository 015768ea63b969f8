# Restores one backup into a throw-away server or directory, in the same way as a real restore, and counts what is there.
# shellcheck disable=SC2154,SC2034,SC2086 # The files before this one share the variables, and $offline has several words.
need=$1 file=$2 sum=$3 accounts=$4 accounts_sum=$5
beside=
partial=
unchanged() {
	[ -f "$1" ] || fail missing "$1"
	now=$($sha256 <"$1") || fail unreadable "$1"
	[ "${now%% *}" = "$2" ] || fail altered "$1"
}
unchanged "$file" "$sum"
[ -z "$accounts" ] || unchanged "$accounts" "$accounts_sum"

if [ -n "$container_id" ]; then
	parent=/tmp scratch=/tmp
else
	for parent in "$roomy" /var/tmp ''; do
		[ -n "$parent" ] || fail room
		[ "$(room "$parent")" -lt "$need" ] || break
	done
	must scratch as "$account" mktemp -d "$parent/.alsbot-$tag-$run-XXXXXX"
	scratch=$(printf '%s\n' "$said" | tail -n 1)
fi
remove_scratch() { if [ -n "$container_id" ]; then remove_containers "$throwaway"; else discard "$scratch"; fi; }

# This process removes the server if the disk runs short, or if the script is killed.
(
	trap '' TERM HUP
	while kill -0 $$ && [ -d "$scratch" ]; do
		[ "$(room_of_server "$parent")" != 0 ] || { say full yes && break; }
		sleep 1
	done
	remove_scratch
) 2>/dev/null &
trap 'remove_scratch || if [ -n "$container_id" ]; then fail throwaway "$throwaway"; else fail cleanup "$scratch"; fi' EXIT
trap 'exit 143' TERM

if [ -n "$container_id" ]; then
	must scratch start_throwaway
	[ "$(room_of_server "$parent" || echo 0)" -ge "$need" ] || fail room
else
	# A host that is itself a container may not be allowed to make a network namespace. The server listens on no port in either case.
	offline='unshare --net'
	as root $offline true 2>/dev/null || offline=
fi
serve() {
	[ -z "$container_id" ] || { inside "$@"; return; }
	as root $offline runuser -u "$account" -- env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin "$@"
}

must scratch start_scratch
must load load "$file" "$accounts"
must load switch "$staging" alsbot_empty
must load count
printf '%s\n' "$said" | grep '^[a-z]*=[0-9]*$'
say state restored
