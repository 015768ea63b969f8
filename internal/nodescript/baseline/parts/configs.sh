# shellcheck shell=sh disable=SC2031
# Follows services.sh. Prints what a boot mounts and unlocks, and tests the configs of the running services.
echo host:fstab
findmnt --fstab -rn -o TARGET,OPTIONS 2>/dev/null | sed -E 's/ (.*,)?noauto(,.*)?$/ noauto/; t; s/ .*/ auto/'
echo host:crypttab
awk '$1 !~ /^#/ && NF { print $1, $3, $4 }' /etc/crypttab 2>/dev/null

# Prints the words of the command of the unit whose start has the ID $invocation, one in each line, if its program is $program.
# Variables are replaced as systemd does it. busctl prints each word in quotes, while systemctl would join them with blanks.
unit_words() {
  busctl get-property org.freedesktop.systemd1 "/org/freedesktop/systemd1/unit/$invocation" org.freedesktop.systemd1.Service \
    ExecStart Environment EnvironmentFiles 2>/dev/null | awk -v program="$program" -v apostrophe="'" -f baseline/awk/unit_words.awk
}

# Sets $words to the words with which the process $pid was started, one in each line. nginx and sshd overwrite theirs with a title
# that joins them with blanks, so the unit is asked. If it doesn't know, each option is taken to end where the next one begins.
find_words() {
  case $program in
    nginx | sshd)
      words=$(unit_words) && return
      echo guessed
      words=$(tr -d '\0' <"$pid/cmdline" | sed 's/ \[listener\].*//; s/ -/\n-/g' | sed 's/^\(-[a-zA-Z]\) /\1\n/') ;;
    *) words=$(tr '\0' '\012' <"$pid/cmdline") ;;
  esac
}

# Prints the variables of the process $pid that a config can refer to. HAProxy keeps the state of its master in some others.
environment() {
  case $program in apache2 | haproxy)
    tr '\0' '\012' <"$pid/environ" | grep -E '^[A-Za-z_][A-Za-z0-9_]*=' |
      grep -vE '^(LD_|NOTIFY_SOCKET|HAPROXY_(MWORKER|PROCESSES|STARTUPLOGS))' ;;
  esac
}

# Runs the command after $1, with those options of the process $pid whose letters are in $1.
# The command runs as the user of that process, because the process has chosen the program and its config.
test_config() {
  letters=$1
  shift
  find_words
  while IFS= read -r word; do
    case $word in
      -["$letters"]) IFS= read -r value && set -- "$@" "$word" "$value" ;;
      -["$letters"]* | --config[-_]file=*) set -- "$@" "$word" ;;
    esac
  done <<END
$words
END
  user=$(awk '$1 == "Uid:" { print $2 }' "$pid/status")
  group=$(awk '$1 == "Gid:" { print $2 }' "$pid/status")
  # The variables travel on the input, because they may contain passwords.
  # shellcheck disable=SC2016
  said=$(environment | {
    cd -P "$pid/cwd" && timeout 20 setpriv --reuid "$user" --regid "$group" --init-groups --no-new-privs \
      sh -c 'while IFS= read -r variable; do export "$variable"; done; exec "$@"' sh "$@"
  } 2>&1)
  status=$?
  echo "status $status"
  [ $status != 0 ] || return 0
  printf '%s\n' "$said" | tail -n 20 | cut -c 1-400 | sed 's/^/said /'
  file=$(systemctl show --value --property=FragmentPath -- "$unit")
  file=${file:-$path}
  dpkg-query -S "${path#/usr}" "/usr${path#/usr}" "${file#/usr}" "/usr${file#/usr}" 2>/dev/null | sed 's/^/owner /'
}

echo host:programs
cd /proc/ || exit
printf '%s\n\n' "${units:?}" | awk -F = '
  $1 == "Id" { unit = $2 }
  $1 == "MainPID" { pid = $2 }
  $1 == "InvocationID" { invocation = $2 }
  !NF { if (pid && !seen[unit]++) print unit, pid, invocation; pid = 0 }' |
  while read -r unit pid invocation; do
    read -r program 2>/dev/null <"$pid/comm" || continue
    case $program in nginx | sshd | apache2 | haproxy | postgres | alsbot) ;; *) continue ;; esac
    printf 'runs %s %s\n' "$unit" "$program"
    # A process with a root directory of its own has other files than this script sees.
    # shellcheck disable=SC3013
    [ "$pid/root" -ef / ] || continue
    path=$(readlink "$pid/exe")
    path=${path% (deleted)}
    path=${path%.dpkg-*}
    case $path in
      */nginx) test_config cpeg "$path" -t -q ;;
      */sshd) test_config fhocp "$path" -t ;;
      */apache2) test_config dfD "${path}ctl" -t ;;
      */haproxy) test_config fCL "$path" -c ;;
      */postgres) test_config Dc "$path" -C port ;;
    esac </dev/null
  done
