# Reads the sources and then the packages of apt-cache policy. It prints the code name of a later release of the distribution if apt
# would update a package from there without having been told to. The variables distribution, number and codename are the host's.
#
# apt has been told to if a pin names the package. So it has if the later release ranks below the host's own, and the package is
# already ahead of the host's release.
function field(key) { return match($0, "[ ,]" key "=[^,]*") ? substr($0, RSTART + 3, RLENGTH - 3) : "" }
function flush() {
  if (later != "" && !is_at_home && !is_pinned && (rank[later] >= home_rank || follows_home) && !said++) print release[later]
}
{ source = $0; sub(/^ *-?[0-9]+ /, "", source) }
!name && $1 == "release" && tolower(field("o")) == distribution {
  its_name = field("n"); sub(/-.*/, "", its_name)
  rank[last] = priority
  if (its_name == codename) { home[last] = 1; if (priority > home_rank) home_rank = priority }
  else if (field("v") == "" || field("v") + 0 > number + 0) release[last] = its_name
}
!name { last = source; priority = $1 + 0 }
/^[^ ]+:$/ { flush(); name = $1; later = version = ""; is_at_home = is_pinned = follows_home = is_older = 0 }
$1 == "Installed:" { installed = $2 "" }
$1 == "Candidate:" { candidate = $2 "" }
/^     [^ ]|^ [*][*][*] / { is_older = is_older || version == installed; version = ($1 == "***" ? $2 : $1) ""; version_rank = $NF + 0 }
!name || !/^      / { next }
(source in home) && !is_older { follows_home = 1; is_at_home = is_at_home || version == candidate }
(source in release) && version == candidate && candidate != installed && (later == "" || rank[source] > rank[later]) {
  later = source; is_pinned = version_rank > rank[source]
}
END { flush() }
