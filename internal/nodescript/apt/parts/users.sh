# These functions report what kind of files a package has, and which processes may use them. Times are in seconds since 1970.
# Quoted programs run in another shell, lists are split on purpose, and apt.sh and processes.sh set further variables.
# shellcheck disable=SC2016,SC2046,SC2154

# Adds to list_processes when each process began, which interpreters it has loaded, and whether it sees the node's /usr.
# The kernel counts in hundredths of a second since its own boot, so a new process serves as the present.
list_users() {
  (list_processes all)
  root sh -c 'cd /proc/ || exit
    LC_ALL=C
    export LC_ALL
    date +self/now:%s.%N
    grep -sH "" self/stat [0-9]*/stat
    grep -sHE "^[^ ]+ ..x. .*/($1)[^/]*$" [0-9]*/maps
    find -L [0-9]*/root/usr -maxdepth 0 -samefile /usr 2>/dev/null
    grep -salF -e ": $2@notty" -e ": $2 [priv]" [0-9]*/cmdline | sed s/cmdline/ours/' sh "$interpreters" "$(id -un)"
}

# Reads the paths of a package, and prints "has SIGN" once for each sign of how its files are used. A sign is a file's ending, the
# interpreter of a script after "#!", "ELF" for a compiled program, a directory that a boot reads, or "-" for any other file.
report_signs() {
  grep '^/' | grep -vE '^/usr/share/(doc|doc-base|man|info|locale|lintian|bug|apport|gdb|gcc)/' | tr '\n' '\0' |
    xargs -0 -r sh -c 'find "$@" -maxdepth 0 ! -type d -printf "%y%m %p\n"' sh 2>/dev/null | awk -f apt/awk/signs.awk
}

# Reads the paths of a package and the lines of list_users. For the oldest of each group of like processes, it prints
# "process BEGAN OLD PLACE UNIT COMMAND PROGRAM INTERPRETER…". OLD is 1 if they run a replaced file of the package. It leaves out the
# kernel's threads, containers with files of their own, and what serves alsbot's own login.
report_users() {
  manager=/user@$(id -u).service/init.scope
  [ ! -e "/var/lib/systemd/linger/$(id -un)" ] || manager=/outlives-the-login
  awk -v manager="$manager" -v interpreters="$interpreters" -f apt/awk/processes.awk -f apt/awk/users.awk
}

# Reports when the packages of the source $1 were last installed, what may use them, and which interpreters are jobs.
report_use() {
  set -- $(printf '%s\n' "$packages" | awk -v source="$1" '$5 == source { print $1 }')
  for binary; do
    find "/var/lib/dpkg/info/$binary.list" "/var/lib/dpkg/info/$binary:$native.list" "/var/lib/dpkg/info/${binary%:*}.list" \
      -printf '%T@\n' 2>/dev/null
  done | sort -n | tail -n 1 | each installed
  # dpkg refuses a bare name if a package is installed in two architectures, and a package for all architectures has only that name.
  paths=$(for binary; do dpkg-query -L "$binary" 2>/dev/null || dpkg-query -L "$binary:$native" || exit; done) || return
  [ -n "$users" ] || users=$(list_users)
  printf '%s\n' "$paths" | report_signs
  found=$(printf '%s\n' "$paths" "$users" | report_users)
  printf '%s\n' "$found"
  for unit in $(printf '%s\n' "$found" | awk '$4 == "unit" && NF > 7 && !said[$5]++ { print $5 }'); do
    if show_unit "$unit" && is_job; then say job "$unit"; fi
  done
}
