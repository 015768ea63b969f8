# shellcheck shell=sh
# Follows services.sh, and prints what has started the programs that listen, and the containers.

# Prints "KIND ADDRESS CGROUP PROGRAM" for each listening socket, with a process other than systemd that has it open.
holders=$(ss -Hlntxp 2>/dev/null | awk '$2 == "LISTEN" && match($0, /[(]"[^"]*",pid=([2-9]|[0-9][0-9]+),/) {
    pid = program = substr($0, RSTART + 2, RLENGTH - 3); sub(/.*=/, "", pid); sub(/",pid=.*/, "", program)
    print $1, $5, pid, program
  }' | while read -r kind address pid program; do
  while read -r line; do
    case $line in 0::/?* | *:name=systemd:/?*) printf '%s %s %s %s\n' "$kind" "$address" "${line#*:*:}" "$program" ;; esac
  done 2>/dev/null <"/proc/$pid/cgroup"
done)
printf '%s\n' host:holders "$holders"

# Prints "UID user NAME" for each user whose program has a TCP port, and "UID boots UNIT" for what a boot starts for that user.
# "UID SERVICE SCOPE" says which service of PAM has opened a session.
echo host:users
case $holders in */user-*)
  printf '%s\n' "$holders" | sed -n 's,^tcp .*/user-\([0-9]*\)[.]slice/session-\([a-z0-9]*\)[.]scope .*,\1 \2,p' | sort -u |
    while read -r uid session; do
      sed -n "s/^SERVICE=\(.*\)/$uid \1 session-$session.scope/p" "/run/systemd/sessions/$session" 2>/dev/null
    done
  printf '%s\n' "$holders" | sed -n 's,^tcp .*/user-\([0-9]*\)[.]slice/.*,\1,p' | sort -u | while read -r uid; do
    name=$(id -un -- "$uid" 2>/dev/null) || continue
    echo "$uid user $name"
    [ -e "/var/lib/systemd/linger/$name" ] || continue
    XDG_RUNTIME_DIR=/run/user/$uid timeout 5 setpriv --reuid "$uid" --regid "$(id -g -- "$uid")" --init-groups --no-new-privs \
      systemctl --user list-dependencies --plain --all --full default.target 2>/dev/null </dev/null |
      awk -v uid="$uid" '$NF ~ /[.]service$/ && ++units <= 200 { print uid, "boots", $NF }'
  done ;;
esac

# Prints "UNIT WORD" if a unit's command for Docker has the name of a container, or the directory of a Compose project.
# It prints no other words, because commands may contain passwords.
echo host:starters
case ${containers-} in *'{'*)
  { printf '%s\n' "$containers"; systemctl show --all --property=Id,ExecStart,WorkingDirectory -- '*.service'; echo; } |
    awk -f baseline/awk/starters.awk ;;
esac
