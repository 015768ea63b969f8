# This file reads /proc for oldcode.sh and users.sh.
# shellcheck disable=SC2016,SC2034,SC2086,SC2154

# Prints what the kernel says about each process, in lines that begin with PID/FILE. Only the directories in which packages install
# programs count, because some programs unpack a library elsewhere and delete it. The pattern is expanded by root, for hidepid.
# A process that other hosts can connect to gets the line PID/listens.
# Unless $1 is "all", it leaves out the details if no process runs a deleted file.
# This replaces the shell, so call it in a subshell.
list_processes() {
  exec $sudo sh -c 'cd /proc/ || exit
    LC_ALL=C
    export LC_ALL
    read -r _ <1/maps || exit
    deleted=$(grep -HE "^[^ ]+ ..x. [^/]*/(usr|opt|lib[^/]*|s?bin)/.* [(]deleted[)]$" [0-9]*/maps)
    printf "%s\n" "$deleted"
    [ -n "$1$deleted" ] || deleted=$(find [0-9]*/exe -maxdepth 0 -lname "* (deleted)" -print -quit 2>/dev/null)
    [ -n "$1$deleted" ] || { echo complete; exit; }
    find [0-9]*/exe [0-9]*/ns/pid -maxdepth 0 -printf "%p:%l\0" 2>/dev/null | tr "\n\0" "?\n"
    grep -sH "" [0-9]*/comm [0-9]*/cgroup self/cgroup
    grep -salE "^sshd[a-z-]*: [^ ]+(@| .priv)" [0-9]*/cmdline
    ss -Hlntp 2>/dev/null | grep -vE "^([^ ]+ +){3}(127[.]|[[]::1[]])" | grep -o "pid=[0-9]*" | sed -E "s,pid=(.*),\\1/listens:,"
    echo complete' sh "${1-}" 2>&1
}
