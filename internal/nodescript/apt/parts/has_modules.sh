# Follows shell.sh, and ends the script early unless one of some packages has a file whose name matches $2. Most have none.
# $1 matches the file names of interpreters. modules.sh and users.sh read the variables.
# shellcheck shell=sh disable=SC2016,SC2034
interpreters=$1 endings=$2 users=''
shift 2

has_modules() {
  (feed "$(dpkg-query -L "$@" 2>/dev/null)" awk -v endings="$endings" '
    !/^.usr.share.doc\// && $0 ~ endings { found = 1 }
    END { exit !found }')
}

has_modules "$@" || { say end; exit; }
