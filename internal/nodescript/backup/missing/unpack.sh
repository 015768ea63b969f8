#: name alsbot-missing-unpack
# Unpacks some places of one archive into a private directory on their disk. The archive is only read, and needs no room on this host.
# shellcheck disable=SC2154,SC2034,SC2317 # The parts share the variables, and call the function.
. backup/parts/common.sh
. backup/paths/parts/server.sh
. backup/paths/parts/search.sh
# $stage is the private directory. The options and members for tar follow. The last two arguments are those of a search.
file=$1 sum=$2 stage=$3
shift 3
for word; do pass=${from-} from=$word; done
# A hard link may lead to a file outside the places. Then the second pass unpacks all, and removes what the first would have left out.
count=$# surplus='' previous=''
for word; do
	shift
	count=$((count - 1))
	case $pass:$previous:$word in
	unpack:*:--add-file=* | unpack:--wildcards:--exclude=*) [ "$previous" != --wildcards ] || set -- "$@" "$word" ;;
	unpack:*:--exclude=*) surplus=$(printf '%s\n' "$surplus" "$stage/tree/${word#*=}") ;;
	*) [ $count -lt 2 ] || set -- "$@" "$word" ;;
	esac
	previous=$word
done
disk=${stage%/*}/
. backup/paths/parts/stream.sh
must cleanup as root rm -rf --one-file-system -- "$stage"
must directory as root mkdir -m 700 -- "$stage" "$stage/tree"
printf '%s\0' --anchored "$@" >"$try/arguments"
unpack() {
	decompressed as root xargs -0 -x -s 1000000 -a "$try/arguments" tar --acls --xattrs --xattrs-include='*' -xpf - \
		--warning=no-timestamp -C "$stage/tree" --no-wildcards --no-unquote
}
through unpack
if [ "$pass:$worked" = list: ] && grep -q 'Cannot hard link' "$try/errors"; then say state listed && exit; fi
[ -n "$worked" ] || fail unpack "$(cat "$try/errors")"
printf '%s\n' "$surplus" | sed '/^$/d; s/[][*?\\]/\\&/g' | while IFS= read -r pattern; do
	as root find "$stage/tree" -path "$pattern" -prune -exec rm -rf -- {} + </dev/null || exit
done || fail unpack
[ ! -s "$try/errors" ] || note tar "$(complaint "$(cat "$try/errors")")"
must directory as root sync -f -- "$stage"
must directory as root touch -- "$stage/whole"
say state found
