# Reads a line such as "f755 PATH" for each file of a package, and prints the signs that report_signs in users.sh describes.
function sign(text) { if (!said[text]++) print "apt:has", text }
{ path = substr($0, length($1) + 2); sign("-") }
path ~ /[.]so[.]/ { sign(".so") }
match(path, /\/(boot|lib\/(firmware|modules|grub|shim))\//) && RSTART <= 5 { sign(substr(path, RSTART + 1, RLENGTH - 2)) }
path ~ /\/dkms[.]conf$/ { sign("lib/modules") }
match(path, /[.][a-z][a-z][a-z]?[a-z]?$/) { sign(substr(path, RSTART)) }
$1 ~ /^f.?[57]..$/ && (getline first <path) > 0 {
  if (first ~ /^.ELF/) sign("ELF")
  else if (sub(/^#! *[^ ]*\/(env +(-[^ ]* +)*)?/, "", first) && match(first, /^[a-z]+/)) sign("#!" substr(first, 1, RLENGTH))
}
{ close(path) }
