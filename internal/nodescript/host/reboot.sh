#: name alsbot-reboot
# shellcheck shell=sh
# Reboots the node, once no program blocks a shutdown. The arguments are patterns of units whose programs don't count.
PATH=$PATH:/usr/sbin:/sbin
root() { if [ "$(id -u)" = 0 ]; then "$@"; else sudo -n "$@"; fi; }

# Prints a program that blocks a shutdown, unless an argument matches its unit.
inhibitor() {
  text='"(([^"\]|\\.)*)"'
  busctl call org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager ListInhibitors 2>/dev/null |
    grep -oE '"[a-z:-]*shutdown[a-z:-]*" '"$text $text"' "block" [0-9]+ [0-9]+' |
    while IFS= read -r line; do
      unit=$(root cat "/proc/${line##* }/cgroup" 2>/dev/null | grep -oE '[^/]+[.](service|scope)' | head -n 1)
      for pattern; do
        # shellcheck disable=SC2254
        case $unit in $pattern | $pattern.service | ${pattern%@}@*.service) continue 2 ;; esac
      done
      printf '%s\n' "$line" | sed -E 's/^[^ ]* '"$text $text"' .* ([0-9]+)$/\1 (process \5, reason: \3)/; s/\\([^0-7])/\1/g'
      break
    done
}

# Since version 257, systemd refuses even root's order while any program blocks it.
if [ "$(systemctl --version 2>/dev/null | sed -n '1s/^systemd \([0-9]*\).*/\1/p')" -ge 257 ] 2>/dev/null; then set --; fi
holder=$(inhibitor "$@")
[ -z "$holder" ] || printf 'Waiting for up to 5 min, because %s inhibits the reboot.\n' "$holder"
waited=0
while [ -n "$holder" ]; do
  [ $waited -lt 300 ] || { printf '%s still inhibits the reboot after 5 min\n' "$holder"; exit 75; }
  sleep 5
  waited=$((waited + 5))
  holder=$(inhibitor "$@")
done
root shutdown -r now
