# Prints the head of a dump, and the parts that the variable wanted names between blanks. part_of in load.sh describes the parts.
# The variable scratch is set for a throw-away server. It fails if the dump lacks its end.
function wants(part) { return index(wanted, " " part " ") }
BEGIN { wants_rows = wants("table") }
# Nearly all lines are rows, and none of the other rules is about them.
/^(\(|INSERT INTO )/ && part == "table" && !creating && !body { if (wants_rows) print; next }
/^DELIMITER / { body = $2 == ";;" }
body { if (wants(part)) print; next }
# A file may have several dumps, and each has a head.
/^-- (MariaDB|MySQL) dump / { part = ""; complete = 0 }
/^-- (Table structure for table|Dumping data for table|Sequence structure for) / { part = "table" }
/^-- Temporary (table|view) structure for / { part = "standin" }
match($0, /^-- failed on view (`[^`]*`)+/) { failed[substr($0, 19, RLENGTH - 18)] }
/^-- Final view structure for / { part = (substr($0, 34) in failed) ? "unusable" : "view" }
/^-- Dumping events for / { part = "event" }
/^-- Dumping routines for / { part = "routine" }
part != "event" && part != "routine" && /^(ALTER DATABASE `|\/\*!50003 SET @saved_cs_client )/ { part = "trigger" }
/^-- Dump completed/ { complete = 1; part = "grant"; print; next }
/^ALTER TABLE `.*` MODIFY / { if (wants("default")) print; next }
part == "table" && /^CREATE TABLE / { table = substr($0, 14, length($0) - 15); creating = 1 }
creating && /^  `/ && match($0, / DEFAULT .*(nextval|lastval)\(`/) {
  comma = sub(/,$/, "") ? "," : ""
  if (wants("default")) print "ALTER TABLE " table " MODIFY" $0 ";"
  $0 = substr($0, 1, RSTART - 1) comma
}
# A table with a directory of its own cannot be moved safely. A throw-away server has no tablespaces either.
creating && /^[ )(]/ && !/^  `/ {
  if (gsub(/ (DATA|INDEX) DIRECTORY ?= ?\047[^\047]*\047/, "") && wants(part) && !scratch)
    print "note=moved", substr(table, 2, length(table) - 2) >"/dev/stderr"
  if (scratch) gsub(/\/\*!50100 TABLESPACE `[^`]*` \*\/| TABLESPACE = `[^`]*`/, "")
}
/;$/ { creating = 0 }
part == "" || wants(part)
END { exit !complete }
