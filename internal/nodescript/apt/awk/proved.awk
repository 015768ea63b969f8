# Reads "have NAME VERSION SELECTION" for each installed package, and then the output of apt-cache policy. It prints a line for each
# RELEASE/NAME=VERSION in the variable named that belongs to the variable release. like.sh describes the line.
$1 == "have" { have[$2] = $3 " " $4; next }
/^[^ ]+:$/ { name = substr($1, 1, length($1) - 1); reached = 0 }
$1 == "Candidate:" { candidate = $2 "" }
/^     [^ ]/ { if (($1 "") == candidate) reached = 1; offer[name "=" $1] = ((!reached && !/phased/) || $2 < 0) ? "pinned" : "due" }
END {
  n = split(named, list, " ")
  for (i = 1; i <= n; i++) {
    if (index(list[i], release "/") != 1) continue
    name = version = substr(list[i], length(release) + 2)
    sub(/=.*/, "", name)
    print version, (name in have) ? have[name] : "- -", (version in offer) ? offer[version] : "due"
  }
}
