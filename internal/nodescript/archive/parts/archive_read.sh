LC_ALL=C; export LC_ALL
unset GZIP TAR_OPTIONS
say() { printf '%s=%s\n' "$1" "$2"; }
# Sizes are compared as text or by awk: some shells count to 2^31.
measure() { wc -c <"$1" | tr -d ' '; }

# look FILE MOST reads a .tgz to its end once, or until it has unpacked to more
# than MOST bytes. It writes nothing. It sets bad to what is wrong with the
# archive, over to yes if it unpacks to more than MOST, and unpacked, files and
# list.
look() {
  bad='' over=''
  # tar stops after two blocks of zeros. With -b 1 it has read no more than them,
  # so that the rest of the pipe is what follows the tar. -R tells the blocks.
  list=$({ { gzip -dc <"$1" 2>/dev/null; echo "gzip=$?" >&3; } |
    { head -c "$2"; echo "over=$(head -c 1 | wc -c)" >&3; } |
    { tar -b 1 -tvR --numeric-owner -f - 2>&1; echo "end $?"; tr '\012\000' 'x\012' | wc -lc; } |
    cut -b 1-1000 | awk -f archive/awk/contents.awk; } 3>&1 | { sum=$(sha256sum <"$1") && echo "sha256=${sum%% *}"; cat; })
  files=$(found files) unpacked=$(found unpacked) sum=$(found sha256)
  # the last 4 bytes of a gzip say how much it holds, modulo 2^32
  claims=$(tail -c 4 <"$1" | od -A n -t u1 | awk '{ printf "%.0f", $1 + 256 * ($2 + 256 * ($3 + 256 * $4)) }')
  if [ "$(found over | tr -d ' ')" != 0 ]; then over=yes
  elif [ "$(found gzip)" = 2 ]; then bad='there is extra data after the end of the gzip'
  elif [ "$(found gzip)" != 0 ]; then bad='gzip failed to read the whole archive'
  elif [ "$(found tar)" != 0 ]; then bad='tar failed to read the whole archive'
  elif [ "$(found end)" = missing ]; then bad='the end of the tar is missing (two blocks of zeros)'
  elif [ "$(echo "$unpacked" | awk '{ printf "%.0f", $1 % 4294967296 }')" != "$claims" ]; then bad='there is extra data after the end of the gzip'
  elif [ "$(found end)" = more ]; then bad='there is extra data after the end of the tar'; fi
}
found() { printf '%s\n' "$list" | sed -n "s/^$1=//p" | sed -n 1p; }
