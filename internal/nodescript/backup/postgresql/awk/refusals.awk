# Reads the output of pg_restore -v, followed by "status N" if that has failed. Each object that the server has refused gets a note
# of the kind in the variable kind. It fails after any other error, and after a refusal of the kind "broken".
sub(/^pg_restore: creating /, "") { object = $0; next }
sub(/^pg_restore: processing data for table /, "") { object = "rows of " $0; next }
/^pg_restore: (error: |\[archiver.* (could not|COPY))/ {
  if (object == "" || !/ERROR: / || /No space left/) { print; fatal = 1; next }
  sub(/^.*ERROR: */, ""); sub(/^MATERIALIZED VIEW DATA /, "", object); gsub(/"/, "", object)
  if (!named[object]++) print "note=" kind, object ": " $0
  refused = 1
}
/^(sudo|Error response from daemon|Cannot connect to the Docker|read unix|OCI runtime)/ { print }
# Docker also ends with status 1, so only this line shows that pg_restore has come to its end.
/errors ignored on restore: [0-9]+$/ { ended = 1 }
/^status [0-9]+$/ { status = $2 }
END { exit fatal || status > 1 || (status && (!refused || !ended || kind == "broken")) }
