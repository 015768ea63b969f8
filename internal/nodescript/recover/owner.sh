#: name alsbot-recover
# Prints which installation has a runs_dir, and a mark that changes with each command that it starts there.
# With the arguments OLD MARK NEW, it first gives the directory to NEW, if it still has that owner and that mark.
# executor/node/node.sh defines these files.
. recover/parts/begin.sh

LC_ALL=C
export LC_ALL
umask 077
cd || exit
[ -e "$1/.owner" ] || exit 0
[ ! -h "$1" ] || exit
cd -- "$1" || exit
read -r owner _ <.owner
mark=$(printf '%s\n' * | cksum | tr -d ' ')
if [ $# = 4 ] && [ "$owner $mark" = "$2 $3" ]; then
	printf '%s end\n' "$4" >.owner.new && [ "$(cat .owner.new)" = "$4 end" ] && mv -f .owner.new .owner || exit
	read -r owner _ <.owner
fi
printf 'owner=%s\nmark=%s\nnow=%s\n' "$owner" "$mark" "$(date +%s)"
printf 'last=%s\n' "$(find . -mindepth 2 -maxdepth 2 -name claim -printf '%Ts\n' | sort -n | tail -n 1)"
