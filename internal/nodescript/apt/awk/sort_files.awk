# Reads the output of dpkg-query -s, a line "-", and the output of dpkg-query -L. It writes the files "control" and "files" into
# the directory in the variable work, and prints the lines that sort_files in keep.sh describes.
$0 == "-" { listing = 1; next }
!listing && /^[^ ]/ { field = $1 }
!listing && field == "Conffiles:" && /^ / {
  obsolete = sub(/( obsolete| remove-on-upgrade)+$/, "")
  sum = obsolete ? "obsolete" : $NF
  sub(/^ /, ""); sub(/ [^ ]*$/, ""); conffile[$0] = sum
}
!listing && field ~ /^(Conffiles|Status|Config-Version|Triggers-[A-Za-z]*):$/ { next }
!listing && NF { print >(work "/control"); if (/^(Version|Installed-Size): /) print $1, $2 }
listing && /^(locally diverted|diverted by [^ ]*) to: / { sub(/^[^\/]*/, ""); place[paths[count]] = $0; next }
listing && /^\// && $0 != "/." { paths[++count] = $0; sub(/\/[^\/]*$/, ""); parent[$0] = 1 }
END {
  print "." >(work "/files")
  for (i = 1; i <= count; i++) {
    path = paths[i]
    if (path in parent) print "." path "/." >(work "/files")
    else if (path in conffile) print "conffile", conffile[path], path, (path in place) ? place[path] : path
    else if (path in place) print "diverted", "-", path, place[path]
    else print "." path >(work "/files")
  }
}
