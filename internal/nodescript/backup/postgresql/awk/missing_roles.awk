# Follows statements.awk, and prints those statements of a dump of roles that are about a role which the server lacks.
# The environment variable roles names a file with the existing roles. The variable version is the major version of the server.
BEGIN { while ((getline role <ENVIRON["roles"]) > 0) exists[role] }
/^SET / { print; next }
/^GRANT / && version >= 16 && !/ INHERIT (TRUE|FALSE)/ { sub(/ GRANTED BY .*/, ";") }
match($0, /^((CREATE|ALTER|COMMENT ON) ROLE|GRANT) /) {
  role = identifier(substr($0, RLENGTH + 1))
  if (/^GRANT/ && rest !~ /^ TO /) role = ""
  if (role != "" && !(role in exists)) print
  else if (/^GRANT/ && !(identifier(substr(rest, index(rest, " TO ") + 4)) in exists)) print
}
