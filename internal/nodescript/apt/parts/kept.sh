# The debs of one installation are a set, which is one directory below $kept_sets. Other parts read that variable, and set $sudo.
# shellcheck disable=SC2034,SC2086,SC2154
kept_sets=/var/cache/alsbot/kept

# Runs the script on its input as root. The script is no argument, because sudo writes its arguments into the log.
# This replaces the shell, so call it in a subshell.
root_script() { exec $sudo sh -s -- "$@"; }
