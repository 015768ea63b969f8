# Reads the output of tar -tvR, a line "end STATUS", and a line with the numbers of zeros and of all bytes that follow the archive.
# It prints whether the archive is whole, and what it holds.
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
}
