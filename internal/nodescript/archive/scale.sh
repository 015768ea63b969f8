#: name alsbot-scale
# Prints "disk=TOTAL USED FREE open|closed MOUNT" for each local disk, and "size=BYTES PATH" for each argument that du measures in time.
# A disk is open if it is writable, outlasts a reboot, and the login user can enter it.
LC_ALL=C; export LC_ALL
timeout 5 df -l -B 1 --output=size,used,avail,fstype,target 2>/dev/null | tail -n +2 | while read -r total used free type mount; do
	state=closed
	case $type:$mount in
	*tmpfs:* | ramfs:* | squashfs:* | vfat:* | overlay:/?* | *:/boot* | *:/run/* | *:/tmp | *:/var/tmp | *:/var/lib/docker/*) ;;
	*) [ ! -d "$mount" ] || [ ! -x "$mount" ] || findmnt -nro options -M "$mount" | tail -n 1 | grep -q '^ro\b' || state=open ;;
	esac
	printf 'disk=%s %s %s %s %s\n' "$total" "$used" "$free" $state "$mount"
done
[ $# -gt 0 ] || exit 0
cd / || exit
as_root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# A backup crosses into other local filesystems, so du has to as well. With -x, it would also miss all files on an overlay.
{
	# shellcheck disable=SC2046 # The files' texts come in quotes.
	as_root timeout 5 perl -e $(cat backup/perl/walk.pl) -e $(cat archive/perl/unmeasured.pl) -- "$@" |
		as_root timeout 15 du -sD0 -B 1 -X - -- "$@"
	[ $? = 124 ] || printf 'complete\0'
} 2>/dev/null | tr '\n\0\t' '?\n ' | sed 's/^complete$/complete=yes/; t; s/^/size=/'
