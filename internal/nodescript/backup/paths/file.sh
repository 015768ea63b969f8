#: name alsbot-file-search
# Looks for one file or folder in one archive, or unpacks it. The archive is only read, and needs no room on this host.
# shellcheck disable=SC2154 # The parts set the variables.
. backup/parts/common.sh
. backup/paths/parts/server.sh
. backup/paths/parts/search.sh

# These describe the backup. $whole is the room that all its files would need.
id=$1 file=$2 sum=$3 whole=$4
# The wanted path is $rest below $listed, which is number $nth of the archive's $paths paths. $pattern matches each spelling of $rest.
listed=$5 nth=$6 paths=$7 rest=$8 pattern=$9
shift 9
# $on_link is the state to print if a link is in the way. $pass is list, unpack or require, and $from is file or input.
on_link=$1 pass=$2 from=$3
names=$search/names-$id
disk=
[ "$pass" != unpack ] || disk=$search
. backup/paths/parts/stream.sh

list() {
	mkdir "$try/names" && live=$(as root readlink -m -- "$listed" </dev/null) || return
	{ decompressed tar -tvf - --numeric-owner --quoting-style=c || echo failed; } |
		perl -e "$locate" "$try/names" "$listed" "$live" "$nth" "$paths" "$rest" "$pattern"
}
locate=$(cat backup/paths/perl/locate.pl)

# unpack works in an empty directory that only root can enter. It then removes the files that were only needed for hard links.
unpack() {
	member=$(cat "$names/member") && as root mkdir -m 700 "$try/tree" </dev/null || return
	decompressed archiver -xpf - --warning=no-timestamp -C "$try/tree" --anchored --no-wildcards --no-unquote \
		--no-recursion --null -T "$names/others" --recursion --add-file="$member" || return
	own=$(printf %s "$try/tree/$member" | sed 's/[][*?\\]/\\&/g')
	as root find "$try/tree" -mindepth 1 ! -path "$own" ! -path "$own/*" '(' ! -type d -o -empty ')' -delete </dev/null
}

if [ "$pass" = unpack ]; then
	need=$(cat "$names/bytes") free=$(room "$search")
	[ "$need" -le "$whole" ] || need=$whole # tar lists a sparse file with its holes.
	[ "$need" -le "$free" ] || { say need "$need" && say free "$free" && fail room; }
	through unpack
	[ -n "$worked" ] || fail unpack "$(cat "$try/errors")"
	[ ! -s "$try/errors" ] || note tar "$(complaint "$(cat "$try/errors")")"
	{ cp "$names/member" "$names/rest" "$try" && echo "$id" >"$try/id" && echo "$listed" >"$try/listed"; } || fail directory
	must directory mv -T -- "$try" "$search/found"
	say state found
	exit
fi

through list
[ -n "$worked" ] || fail search "$(cat "$try/errors")"
[ -d "$names" ] || must directory mv -T -- "$try/names" "$names"
sed "s/^state=link\$/state=$on_link/" "$try/said"
[ "$pass" != require ] || grep -qx -e state=listed -e state=empty -e state=ambiguous -e "link=$(hex "$rest")" "$try/said"
