# This is the beginning of every script. A line for alsbot is "apt:WORD FIELD…", so that it stands out from what packages print.
#
# Each host of a roll runs these scripts several times, and each process takes time there. So on the usual path, functions set
# variables instead of printing into $(…), and short texts are read by the shell itself.
# Lists are split on purpose, and other parts read the variables.
# shellcheck shell=sh disable=SC2034,SC2086
LC_ALL=C LANGUAGE='' PATH=$PATH:/usr/sbin:/sbin
export LC_ALL LANGUAGE PATH
set -f
exec </dev/null
newline='
'
say() { printf 'apt:%s\n' "$*"; }
among() { case " $2 " in *" $1 "*) ;; *) return 1 ;; esac; }
has_line_with() { case $newline$2 in *"$newline$1"*) ;; *) return 1 ;; esac; }

# Runs the command $1 for each line of the text $2 that isn't empty, with that line's words as further arguments.
for_lines() {
  action=$1 IFS=$newline
  set -- $2
  unset IFS
  for line; do $action $line; done
}

# Sets $files to the names in the directory $1, which ends with a slash, that match the pattern $2.
find_files() {
  files=''
  set +f
  for found in "$1"$2; do [ ! -e "$found" ] && [ ! -L "$found" ] || files="$files ${found#"$1"}"; done
  set -f
}

# Runs the program after $1 with the text $1 as its input. The program replaces the shell, so call this in a subshell.
feed() {
  fed=$1
  shift
  # bash would write the text to a file, which fails on a full disk, and is no place for a password.
  [ -z "${BASH_VERSION-}" ] || { printf '%s\n' "$fed" | "$@"; exit; }
  exec "$@" <<END
$fed
END
}

# In $(…), "$sudo PROGRAM" takes one process less than "root PROGRAM".
while read -r key _ uid _; do [ "$key" != Uid: ] || break; done </proc/self/status
if [ "$uid" = 0 ]; then sudo=''; else sudo='sudo -n'; fi
root() { $sudo "$@"; }
