# Follows statements.awk, and reads what pg_restore prints about a database itself. The variable part says what it prints:
#   creation      the statements that create such a database under the name :staging, closed to all but superusers
#   settings      the other statements
#   search_path   the value of that setting
part == "creation" && /^CREATE DATABASE / { identifier(substr($0, 17)); print "CREATE DATABASE :staging" rest }
part == "settings" && !/^(CREATE DATABASE|SET lock_timeout) /
part == "search_path" && /^ALTER DATABASE / {
  identifier(substr($0, 16))
  if (sub(/^ SET search_path TO /, "", rest)) { sub(/;$/, "", rest); print rest }
}
END { if (part == "creation") print "ALTER DATABASE :staging CONNECTION LIMIT 0" }
