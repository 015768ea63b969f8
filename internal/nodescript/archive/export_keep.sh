#: name alsbot-keep
. archive/parts/stamp.sh

LC_ALL=C; export LC_ALL
temp=$1 target=$2 suspect=$3 was=$4 aside=$5 as=$6 size=$7
say() { printf '%s=%s\n' "$1" "$2"; }
failed() { say why "$1"; exit 1; }
plain() { [ -f "$1" ] && [ ! -L "$1" ]; }
bytes() { wc -c <"$1" | tr -d ' '; }
free() { [ ! -e "$1" ] && [ ! -L "$1" ]; }
case $as in
1) verdict=verified to=$target ;;
2) verdict=suspect to=$suspect ;;
*) failed 'the archive is not good' ;;
esac
plain "$temp" || failed 'the archive is no longer there'
[ "$(bytes "$temp")" = "$size" ] || failed 'the archive changed after it was read back'
# $8 is its stamp from before it was read, and the rest its SHA-256 in numbers of 32 bits. Some
# servers change times late, so only the SHA-256 proves a change.
if [ -n "$8" ] && [ "$(stamp "$temp")" != "$8" ]; then
  shift 8
  [ "$(sha256sum <"$temp" | cut -b 1-64)" = "$(printf '%08x' "$@")" ] || failed 'the archive changed after it was read back'
fi
free "$to" || plain "$to" || failed "$to isn't a regular file"
if [ "$verdict" = verified ] && ! free "$to"; then
  if [ "$(bytes "$to")" != "$was" ]; then
    # nobody has agreed to lose what has come there since
    say taken yes
    verdict=suspect to=$suspect
  elif [ -n "$aside" ]; then
    free "$aside" || failed "$aside is there already"
    # a link leaves no moment without a file, but not every filesystem has them
    ln -- "$to" "$aside" 2>/dev/null || mv -- "$to" "$aside" || failed "the file at $to could not be kept as $aside"
    say aside "$aside"
  fi
fi
[ "$verdict" = verified ] || free "$to" || failed "another file has come to $to"
# a server that starts again meanwhile may say that this failed although it worked
mv -f -- "$temp" "$to" || { free "$temp" && plain "$to" && [ "$(bytes "$to")" = "$size" ]; } || failed "the archive could not be moved to $to"
say path "$to"
say verdict "$verdict"
