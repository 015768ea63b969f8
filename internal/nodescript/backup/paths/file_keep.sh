#: name alsbot-file-keep
# Moves what file.sh has found into the new directory $1, and describes both it and the live place where it belongs.
# Paths are printed in hex, because they may have any character.
# shellcheck disable=SC2154 # The parts set the variables.
. backup/parts/common.sh
. backup/paths/parts/search.sh

# type_of PATH prints d for a folder, f for a file, another letter for anything else, and nothing if the path doesn't exist.
type_of() { as root find "$1" -maxdepth 0 -printf %y 2>/dev/null; }

found=$search/found
[ -d "$found" ] || exit 0
base=$(as root readlink -m -- "$(cat "$found/listed")") || fail sudo
rest=$(cat "$found/rest")
from=$1/$(cat "$found/member") to=${base%/}${rest:+/$rest}
must switch as root mv -T -- "$found/tree" "$1"

type=$(type_of "$from") live=$(type_of "$to")
[ -n "$type" ] || fail switch 'the unpacked file is gone'
say type "$type"
say unpacked "$(hex "$from")"
as root find "$from" ! -type d -printf '%s\n' | awk '{ size += $1 } END { printf "count=%d\nsize=%.0f\n", NR, size }'
# shellcheck disable=SC2016 # Perl gets its program in quotes.
as root find "$from" -type f -print0 | as root perl -0 -ne 'chomp; open my $file, "<", $_ or next; read $file, my $head, 16;
	print "sqlite=yes\n" and last if $head eq "SQLite format 3\0"'
if [ "$type$live" = ff ] && as root cmp -s -- "$from" "$to"; then say same yes; fi

# If folders above the file are gone too, the topmost of them is the one to copy.
while [ "$to" != "$base" ] && ! as root test -d "${to%/*}/"; do from=${from%/*} to=${to%/*}; done
as root test -d "${to%/*}/" || say orphan yes
[ "$to" = "$base" ] || [ "$(as root readlink -m -- "${to%/*}/")" = "${to%/*}" ] || say linked yes
say fromtype "$(type_of "$from")"
say totype "$(type_of "$to")"
say from "$(hex "$from")"
say to "$(hex "$to")"
say backup "$(cat "$found/id")"
