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
    cut -b 1-1000 | awk '
    ended { nuls = $1; rest = $2; next }
    /^block [0-9]+: \*\* Block of NULs \*\*$/ { zeros = 2; at = $2; next }
    /^block [0-9]+: \*\* End of File \*\*$/ { at = $2; next }
    /^[^ ]*tar: A lone zero block at [0-9]+$/ { zeros = 1; next }
    /^end [0-9]+$/ { status = $2; ended = 1; next }
    /^block [0-9]+: [^ *]/ {
      kind = substr($0, index($0, ": ") + 2, 1)
      if (kind == "-") files++
      if (!match($0, /^block [0-9]+: [^ ]+ +[^ ]+ +[^ ]+ [0-9-]+ [0-9:.]+ /)) next
      name = substr($0, RLENGTH + 1)
      if (kind == "l") sub(/ -> .*/, "", name)
      if (kind == "h") sub(/ link to .*/, "", name)
      sub(/^(\.?\/)+/, "", name)
      k = split(name, part, "/")
      member = part[1]
      if (k > 1 && part[2] != "") member = member "/" part[2]
      member = substr(member, 1, 120)
      if (kind == "-" && $5 < 16 && !hollow && name ~ /^([^\/]*\/)?([^\/]*-db|mysql|postgresql)(\/.*)?\.(sql|dump)$/) hollow = substr(name, 1, 200)
      if (kind == "-" && $5 >= 8 && member ~ /key$/) keys[member] = 1
      if (member != "" && !(member in seen) && members <= 200) { seen[member] = 1; order[++members] = member }
      if (kind == "-" || kind == "d") for (i = 1; i <= k; i++) {
        sub(/\..*$/, "", part[i])
        if (part[i] ~ /^(filesystem|harbor|mysql|postgresql|mongodb|memcached|redis|rabbit|rabbit3)$/) has[part[i]] = 1
      }
    }
    END {
      if (zeros == 1 && rest) { zeros = 2; nuls = -1 } # the second block has other bytes, and was read too
      end = zeros == 2 ? (nuls == rest ? "whole" : "more") : "missing"
      printf "files=%d\ntar=%d\nend=%s\nunpacked=%.0f\nholds=", files, status, end, (at + zeros) * 512 + rest
      for (h in has) printf "%s ", h
      print ""
      if (hollow) print "hollow=" hollow
      if (members > 200) print "members=many"
      else {
        for (i = 1; i <= members; i++) print "m" i "=" order[i]
        for (k in keys) print "m" i++ "=data in " k
      }
    }'; } 3>&1 | { sum=$(sha256sum <"$1") && echo "sha256=${sum%% *}"; cat; })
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
