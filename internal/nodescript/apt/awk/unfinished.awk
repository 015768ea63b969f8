# Reads "PACKAGE ARCHITECTURE STATUS" for each package. It prints the first kind of problem that has to be fixed, with its packages.
# The variable native is the architecture of the node.
$5 == "installed" || $5 == "not-installed" || $5 == "config-files" { next }
{ kind = "interrupted" }
$5 == "half-installed" { kind = ($3 == "deinstall" || $3 == "purge") ? "unremoved" : "reinstall" }
$4 == "reinstreq" { kind = "reinstall" }
{ left[kind] = left[kind] " " $1 ($2 == native || $2 == "all" ? "" : ":" $2) }
END {
  kind = ("unremoved" in left) ? "unremoved" : ("reinstall" in left) ? "reinstall" : "interrupted"
  if (kind in left) print kind left[kind]
}
