# Prints the services that find_old_scripts in old_scripts.sh looks for. It reads these lines, and then those of report_users:
#
#   module PACKAGE INSTALLED INTERPRETERS     from list_modules
#   owner UNIT PACKAGE…                       the packages that have a running service's unit
#   package NAME PROVIDES needs DEPENDS       the fields of dpkg
function names_in(field) { gsub(/[(][^)]*[)]|:[a-z0-9-]+|[,|]/, " ", field); return field }
# Marks a package as needed by a unit, with all that it depends on.
function mark(unit, name,   others, i) {
  if ((unit, name) in needed) return
  needed[unit, name] = 1
  for (i = split(depends[name], others, " "); i > 0; i--) mark(unit, others[i])
}
$1 == "module" { package[++modules] = $2; installed[modules] = $3; interpreters[modules] = $4 }
$1 == "owner" { owned[$2] = NF > 2; owners[$2] = names_in(substr($0, length($1 $2) + 3)) }
$1 == "package" {
  split(substr($0, length($1 $2) + 3), fields, " needs ")
  depends[$2] = depends[$2] " " names_in(fields[2])
  for (i = split(names_in(fields[1]), virtual, " "); i > 0; i--) depends[virtual[i]] = depends[virtual[i]] " " $2
}
$1 == "apt:process" && $4 == "unit" && ($5 in owned) {
  for (i = split(owners[$5], names, " "); i > 0; i--) mark($5, names[i])
  for (m = 1; m <= modules; m++) {
    if ($2 + 0 > installed[m] + 0 || owned[$5] && !(($5, package[m]) in needed)) continue
    for (i = 7; i <= NF; i++) if ($i ~ ("^(" interpreters[m] ")") && !said[$5]++) print $5
  }
}
