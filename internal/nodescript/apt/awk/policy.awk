# Follows plain_source.awk, and finds the updates in the output of apt-cache policy. read_policy in updates.sh describes the lines.
function flush() {
  if (reached) print name, installed, candidate, fix, (fresh ? mark : "unrefreshed"), (sorted || fix != "-" ? "" : archive)
  else if (pinned != "") print name, installed, pinned, pinned, "pinned"
  else if (lower) print name, installed, candidate, "-", "downgrade"
}
function has_failed(source,  url) { for (url in failed) if (index(plain(source), url) == 1) return 1; return 0 }
$1 == "failed" { failed[plain($2)] = 1; next }
$1 == "Origin:" { covered[substr($0, 9)] = 1; next }
{ source = $0; sub(/^ *-?[0-9]+ /, "", source) }
!name && $1 == "release" {
  if (match($0, /[ ,]o=[^,]*/)) origin[last] = substr($0, RSTART + 3, RLENGTH - 3)
  if (priority > 0 && /[ ,][an]=[^,]*-security(,|$)|,l=Debian-Security(,|$)|[ ,]o=UbuntuESM/) secure[last] = 1
  if ((last in secure) && origin[last] != "") covered[origin[last]] = 1
}
!name { last = source; priority = $1 + 0 }
/^[^ ]+:$/ {
  flush(); name = substr($1, 1, length($1) - 1)
  above = 1; reached = lower = fresh = sorted = 0; fix = mark = "-"; pinned = archive = version = ""
}
$1 == "Installed:" { installed = $2 "" }
$1 == "Candidate:" { candidate = $2 "" }
$1 == "***" { above = 0 }
/^     [^ ]/ { version = $1 "" }
# Another build of the installed version is no update: apt would leave the package as it is.
!name || version == "" || version == installed { next }
/^     [^ ]/ && version == candidate { if (!above) lower = 1; else { reached = 1; if (/phased/) mark = "phased" } }
!above || !/^      / { next }
source in secure { if (!reached) { if (pinned == "") pinned = version } else if (fix == "-") fix = version }
version == candidate {
  if (!has_failed(source)) fresh = 1
  if ((source in secure) || (origin[source] in covered)) sorted = 1
  archive = origin[source]
  if (archive !~ /^[A-Za-z]/) { archive = $2; sub("^[^/]*//([^/]*@)?", "", archive); if (archive !~ /:\//) sub("/.*", "", archive) }
}
END { flush() }
