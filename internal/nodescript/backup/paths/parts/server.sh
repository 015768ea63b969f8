# The functions that all actions on files and directories share.
# shellcheck disable=SC2154 # common.sh sets the variables.

archiver() { as root tar --acls --xattrs --xattrs-include='*' "$@"; }

replication() { :; }

# look PATH... prints the paths that don't exist.
look() { for path; do as root test -e "$path" || say absent "$path"; done; }
