# Reads tar's list of an archive with the numbers of its blocks, and then the line "succeeded". The variable totals in the environment names
# the file with tar's other output. It prints the number of files, and the room that they need. That room comes from the bytes that tar
# has read, because a sparse file takes less than its size.
# It fails unless the archive has its end. tar by itself takes an archive that is cut between two entries for a whole one.
$0 == "succeeded" { has_succeeded = 1; next }
/^block [0-9]+: \*\* Block of NULs \*\*$/ { has_end = 1; next }
{ entries++; files += !/\/$/; has_end = 0 }
END {
  while ((getline line <ENVIRON["totals"]) > 0) if (split(line, words) > 3 && line ~ /^Total bytes/) size = words[4]; else print line
  if (has_succeeded && !has_end) print "its end is missing"
  printf "count=%d\nunpacked=%.0f\n", files, size + 4096 * entries
  exit !has_succeeded || !has_end
}
