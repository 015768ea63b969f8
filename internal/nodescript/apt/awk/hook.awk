# Fails unless apt is about to do only what was approved. After an empty line, each line of apt is "NAME OLD COMPARISON NEW ACTION".
# ALSBOT_APPROVED has the approved NAME=VERSION, and ALSBOT_CHANGE is "install", "undo" or "purge".
function is_approved(version) { return ($1 "=" version) in ok }
function is_allowed() {
  if (change == "install") return $3 != ">" && $5 != "**REMOVE**" && is_approved($4)
  if (change == "undo") return $5 == "**CONFIGURE**" || is_approved($5 == "**REMOVE**" ? $2 : $4)
  return change == "purge" && $5 == "**REMOVE**" && is_approved($2)
}
BEGIN {
  change = ENVIRON["ALSBOT_CHANGE"]
  n = split(ENVIRON["ALSBOT_APPROVED"], list, " ")
  for (i = 1; i <= n; i++) { sub(/:[^=:]*=/, "=", list[i]); ok[list[i]] = 1 }
}
NR == 1 { understood = $0 == "VERSION 2" }
actions && !is_allowed() { print "apt:problem differs " $1 (change == "purge" ? "" : "=" $4); refused = 1 }
$0 == "" { actions = 1 }
END { exit refused || !understood }
