# Reads the output of pg_restore -l, and puts the stage that loads each entry before it.
# With the variable beside, it leaves out the entries that grant access or act by themselves.
BEGIN { stage = "functions" }
!/^[0-9]/ { next }
{ entry = $0; sub(/^[^ ]* [^ ]* [^ ]* /, "", entry); sub(/^(COMMENT|SECURITY LABEL) ("[^"]*"|[^ ]*) /, "", entry) }
beside && entry ~ /^((DEFAULT )?ACL|(EVENT )?TRIGGER|SUBSCRIPTION|PUBLICATION|POLICY|USER MAPPING) / { next }
entry ~ /^(DEFAULT )?ACL / { print "grants", $0; next }
entry ~ /^MATERIALIZED VIEW DATA / { print "views", $0; next }
entry ~ /^(EVENT TRIGGER|SUBSCRIPTION) / { print "active", $0; next }
stage == "functions" && entry ~ /^(FOREIGN )?TABLE / { stage = "tables" }
$2 == 0 && entry ~ /^(TABLE DATA|SEQUENCE SET|BLOBS) / { stage = "rows" }
stage == "rows" && entry ~ /^(CONSTRAINT|INDEX|STATISTICS) / { stage = "indexes" }
{ print stage, $0 }
