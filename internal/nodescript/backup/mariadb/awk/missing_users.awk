# Reads a file with the existing accounts in hex, and then a dump of users. It prints the statements about the missing accounts.
# Of the other accounts, it prints the grants that contain the environment variable "on". If "used" is set, only those on routines.
NR == FNR { exists[$0]; next }
/^-- / { missing = !($3 in exists); next }
missing && /^CREATE USER / && match($0, / DEFAULT ROLE (`[^`]*`|[@,])+/) {
  roles = substr($0, RSTART, RLENGTH); $0 = substr($0, 1, RSTART - 1) substr($0, RSTART + RLENGTH)
  match($0, /(`[^`]*`|@)+/); last = last "ALTER USER " substr($0, RSTART, RLENGTH) roles ";\n"
}
{ plain = $0; gsub(/\\_/, "_", plain) }
missing || index(plain, ENVIRON["on"]) && (ENVIRON["used"] == "" || / ON (PROCEDURE|FUNCTION) /)
END { printf "%s", last }
