# A changelog is untrusted text, and may be huge. Only IDs, versions and dates leave the node.

# Prints the path of the changelog of the installed package $1. It fails if there is none.
changelog_of() {
  for path in "/usr/share/doc/$1/changelog.Debian.gz" "/usr/share/doc/$1/changelog.gz"; do
    if [ -r "$path" ]; then echo "$path"; return; fi
  done
  return 1
}

# Reads a compressed changelog, and prints its entries down to the version $1 or $2. If $3 is a CVE ID, it prints no other ID.
#   entry SOURCE VERSION SUITE   begins an entry
#   cve ID, date DATE            belong to the entry before them
#   reached                      says that nothing above those versions is missing
entries() {
  gzip -dc 2>/dev/null | head -c 67108864 | cut -b 1-5000 | awk -v from="$1" -v old="$2" -v wanted="$3" '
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
    }'
}
