# This is the beginning of every script. A line for alsbot is "apt:WORD FIELD…", so that it stands out from what packages print.
LC_ALL=C LANGUAGE='' PATH=$PATH:/usr/sbin:/sbin
export LC_ALL LANGUAGE PATH
set -f
exec </dev/null
own=/var/cache/alsbot/apt
say() { printf 'apt:%s\n' "$*"; }
each() { sed -n "s/^./apt:$1 &/p"; }
stop() { say problem "$@"; exit 1; }
among() { case " $2 " in *" $1 "*) ;; *) return 1 ;; esac; }

# Prints the line that says why a command has failed. Warnings come first in the output, and often have nothing to do with the failure.
complaint() {
  printf '%s\n' "$1" | awk '/^E: / && !error { error = $0 } NF { last = $0 } END { print error ? error : last }'
}

# Prints sudo's error as one line, without its warnings. Remarks on the sudoers file count only if sudo has said nothing else.
sudo_error() {
  printf '%s\n' "$1" | awk '
    /unable to resolve host|setrlimit|unable to send audit message/ { next }
    { all = all $0 " " }
    /^sudo(-rs)?: / { error = error $0 " " }
    END { print error ? error : all }'
}

command -v apt-get >/dev/null && command -v dpkg-query >/dev/null || stop no-apt
if [ "$(id -u)" = 0 ]; then root() { "$@"; }
elif refusal=$(sudo -n true 2>&1); then root() { sudo -n "$@"; }
else stop sudo "$(sudo_error "$refusal")"; fi

# Runs env as root, with the login's proxy. sudo drops those variables, and sudo-rs ignores -E. The values travel on the input,
# because they may contain a password, and sudo writes its arguments into the log.
root_env() {
  [ -n "$proxies" ] || { root env "$@"; return; }
  printf '%s\n' "$proxies" | root sh -c 'while IFS= read -r proxy; do export "$proxy"; done; exec env "$@" </dev/null' sh "$@"
}
proxies=$(env | grep -iE '^(http|https|ftp|all|no)_proxy=')
native=$(dpkg --print-architecture) || stop dpkg

# Old versions of apt refuse flags that they don't know, and ignore such settings. So everything new is a setting.
dirs="-o Dir::State::lists=$own/lists -o Dir::Cache=$own/cache -o Acquire::Languages=none"
flags='-y --no-remove -o APT::Get::Mark-Auto=true -o APT::Get::AutomaticRemove=false'
unlocked_options="-q $dirs -o Debug::NoLocking=true -o Acquire::http::Timeout=30"
unlocked() {
  program=$1
  shift
  root_env LC_ALL=C LANGUAGE= "$program" $unlocked_options "$@" 2>&1
}
simulate() { unlocked apt-get -s $flags install "$@"; }
versions() { printf '%s\n' "$1" | sed -n 's/^Inst \([^ ]*\) [^(]*(\([^ ]*\) .*/\1=\2/p'; }

# Sets $packages to a line "NAME VERSION SELECTION STATE SOURCE SOURCE_VERSION" for each package, named as apt names it. dpkg gives
# the source's name and version only where they differ from the package's.
list_packages() {
  packages=$(dpkg-query -W -f '${Package} ${Architecture} ${Status} ${Version} ${Source}\n') || stop dpkg
  packages=$(printf '%s\n' "$packages" | awk -v native="$native" '$5 != "not-installed" && $5 != "config-files" {
    gsub(/[()]/, "", $8)
    print $1 ($2 == native || $2 == "all" ? "" : ":" $2), $6, $3, $5, ($7 == "" ? $1 : $7), ($8 == "" ? $6 : $8) }')
}

# Prints the ID and the name of a process that holds one of dpkg's locks. These are fcntl locks, which flock(1) doesn't see.
lock_holder() {
  for pid in $(awk '$2 == "POSIX" { print $5 }' /proc/locks 2>/dev/null | sort -u); do
    if root find "/proc/$pid/fd" -lname '*/dpkg/lock*' 2>/dev/null | grep -q .; then
      echo "$pid $(cat "/proc/$pid/comm")"
      return
    fi
  done
}

# Prints what an interrupted dpkg has left, as a problem with its packages. A simulation doesn't notice any of it.
#   unremoved     The removal of these packages has to be finished.
#   reinstall     These packages have to be unpacked again, so dpkg refuses to configure them.
#   interrupted   These packages have to be configured. "-" means that only dpkg's journal shows the interruption.
unfinished() {
  if printf '%s\n' "$packages" | awk 'NF && $4 != "installed" { found = 1 } END { exit !found }'; then
    dpkg-query -W -f '${Package} ${Architecture} ${Status}\n' | awk -v native="$native" '
      $5 == "installed" || $5 == "not-installed" || $5 == "config-files" { next }
      { kind = "interrupted" }
      $5 == "half-installed" { kind = ($3 == "deinstall" || $3 == "purge") ? "unremoved" : "reinstall" }
      $4 == "reinstreq" { kind = "reinstall" }
      { left[kind] = left[kind] " " $1 ($2 == native || $2 == "all" ? "" : ":" $2) }
      END { kind = ("unremoved" in left) ? "unremoved" : ("reinstall" in left) ? "reinstall" : "interrupted"; print kind left[kind] }'
    return 0
  fi
  ls /var/lib/dpkg/updates 2>/dev/null | grep -q '^[0-9]*$' && echo interrupted -
}

# Reports each filesystem that lacks the room for packages NAME=VERSION. $1 is 1 if they still have to be downloaded. Any package
# may have the initramfs built again, beside the old one, and a new kernel adds an image and an initramfs.
check_room() {
  download=$1
  shift
  if [ -r /boot/ ]; then as=''; else as=root; fi
  image=$($as find /boot/ -maxdepth 1 -name 'vmlinuz-*' -printf '%k\n' 2>/dev/null | sort -n | tail -n 1)
  initrd=$($as find /boot/ -maxdepth 1 -name 'initrd.img-*' -printf '%k\n' 2>/dev/null | sort -n | tail -n 1)
  {
    printf '%s\n' "$packages" | sed 's/^/have /'
    unlocked apt-cache show "$@" | grep -E '^(Package|Size|Installed-Size): '
    for dir in /boot/ /usr/ /var/ "$own"; do df -Pk "$dir" 2>/dev/null | sed -n "2s|^|df $dir |p"; done
  } | awk -v download="$download" -v image="${image:-0}" -v initrd="${initrd:-0}" '
    $1 == "have" { have[$2] = 1 }
    $1 == "Package:" { new = !($2 in have); if ($2 ~ /^linux-image-/) kernel = 1 }
    $1 == "Size:" { fetched += download * $2 / 1024 }
    $1 == "Installed-Size:" { if (new) added += $2; else if ($2 > largest) largest = $2 }
    $1 == "df" { free[$NF] = $6; need[$NF] += 1024 }
    $1 == "df" && $2 ~ /boot.$/ { need[$NF] += initrd + kernel * (image + initrd) }
    $1 == "df" && $2 ~ /usr.$/ { need[$NF] += added + largest }
    $1 == "df" && $2 ~ /apt$/ { need[$NF] += fetched }
    END {
      for (at in free) if (free[at] < need[at]) { printf "apt:problem full %s %d %d\n", at, free[at], need[at]; full = 1 }
      exit full
    }'
}
