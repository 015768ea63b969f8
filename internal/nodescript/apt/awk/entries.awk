# Reads a changelog down to the version in the variable from or old, and prints the lines that entries.sh describes.
# If the variable wanted is a CVE ID, it prints no other ID.
/^[a-z0-9][a-z0-9+.-]* [(][^ ()]+[)] [^;]*;/ {
  version = substr($2, 2, length($2) - 2)
  if (version "" == from || version "" == old) { if (!cut) print "apt:reached"; exit }
  if (++count > 500) exit
  sub(/;.*/, "", $3)
  print "apt:entry", substr($1, 1, 200), substr(version, 1, 200), substr($3, 1, 60)
  dated = 0
  next
}
!count && NF { exit }
/^ -- / && NF > 6 && !dated++ { print "apt:date", substr($(NF - 4) " " $(NF - 3) " " $(NF - 2) " " $(NF - 1) " " $NF, 1, 40); next }
length($0) >= 5000 { cut = 1; sub(/[0-9]*$/, "") }
{
  parts = split($0, part, "CVE-")
  for (i = 2; i <= parts; i++) {
    if (!match(part[i], /^[0-9][0-9][0-9][0-9]-[0-9][0-9][0-9][0-9]+/) || RLENGTH > 14) continue
    id = "CVE-" substr(part[i], 1, RLENGTH)
    if (named[id] == count || wanted != "" && id != wanted) { if (!named[id]) delete named[id]; continue }
    if (++ids > 10000) exit
    named[id] = count
    print "apt:cve", id
  }
}
