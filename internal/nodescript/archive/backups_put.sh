#: name alsbot-put
LC_ALL=C; export LC_ALL
# alsbot calls this several times: look, take from a block on, keep, or drop.
part=$1 target=$2 size=$3 sum=$4 do=$5 block=$6
say() { printf '%s=%s\n' "$1" "$2"; }
failed() { say why "$1"; exit 1; }
plain() { [ -f "$1" ] && [ ! -L "$1" ]; }
bytes() { wc -c <"$1" | tr -d ' '; }
sum_of() { sha256sum <"$1" | cut -b 1-64; }
there() { [ -e "$1" ] || [ -L "$1" ]; }
umask 077
if there "$target" && [ "$do" != drop ]; then
  if plain "$target" && [ "$(bytes "$target")" = "$size" ] && [ "$(sum_of "$target")" = "$sum" ]; then say state there; exit 0; fi
  failed "another file is at $target"
fi
dir=${part%/*}
[ -d "$dir" ] && [ ! -L "$dir" ] || failed "the private directory $dir is no longer there"
if there "$part"; then plain "$part" || failed "$part isn't a regular file"; fi
case $do in
look)
  have=0
  if there "$part"; then have=$(bytes "$part"); fi
  say have "$have"
  say state partly ;;
take)
  # An earlier cat may not have noticed yet that its connection is gone. Both
  # write the same bytes to the same places. dd only goes to the block.
  {
    said=$({ dd if=/dev/null obs=1048576 seek="$block" conv=notrunc 2>/dev/null && cat; } 2>&1 >&3) ||
      failed "the archive could not be written: $(printf '%s\n' "$said" | sed -n 1p)"
  } 3<>"$part"
  say state partly ;;
keep)
  dd if=/dev/null of="$part" conv=notrunc,fsync 2>/dev/null & # the disk takes the file while it is summed up
  got=$(sum_of "$part")
  wait $! || failed "the archive could not be written to disk"
  say sha256 "$got"
  if [ "$got" != "$sum" ]; then say state different; exit 0; fi
  ! there "$target" || failed "another file has come to $target" # the sum takes minutes
  chmod 600 -- "$part" && mv -f -- "$part" "$target" || failed "the archive could not be moved to $target"
  say state there ;;
drop)
  rm -f -- "$part" || failed "$part could not be removed"
  say state dropped ;;
esac
