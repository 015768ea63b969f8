# Reads a file with the errors of a client, and then the statements that the client has run. Each object that the server has refused
# gets a note of the kind in the variable kind. No note has a password.
NR == FNR { match($0, / at line [0-9]+/); line = substr($0, RSTART + 9, RLENGTH - 9) + 0; sub(/^[^:]*: /, ""); why[line] = $0; next }
function name_from(text) { match(text, /^ *(if not exists |IF NOT EXISTS )?((`[^`]*`)+|[^ (]+)/); return substr(text, 1, RLENGTH) }
/^DELIMITER / { body = $2 == ";;"; first = 1 }
!body && match($0, /^-- (Table structure for table|Sequence structure for( table)?) /) { object = "table " substr($0, RLENGTH + 1) }
!body && match($0, /^-- Dumping data for table /) { object = "rows of " substr($0, RLENGTH + 1) }
!body && match($0, /^-- (Temporary|Final) (table|view) structure for view /) { object = "view " substr($0, RLENGTH + 1) }
!body && match($0, /^ALTER TABLE (`[^`]*`)+ MODIFY/) { object = "a default of " substr($0, 13, RLENGTH - 19) }
!body && match($0, /;show (create user|grants for) /) { object = substr($0, RSTART + RLENGTH); sub(/;$/, "", object) }
!body && /^(CREATE (USER|ROLE)|ALTER USER|GRANT|REVOKE|SET DEFAULT ROLE) / { object = $0; sub(/( IDENTIFIED .*|;)$/, "", object) }
body && first && match(tolower($0), / (trigger|event|function|procedure) /) {
  object = tolower(substr($0, RSTART + 1, RLENGTH - 1)); object = object name_from(substr($0, RSTART + RLENGTH)); first = 0
}
FNR in why { pending = why[FNR]; if (/ IDENTIFIED /) sub(/ near .*/, "", pending) }
pending != "" && !(body && first) {
  gsub(/`/, "", object)
  if (!named[object]++) print "note=" kind, object ": " pending
  pending = ""
}
