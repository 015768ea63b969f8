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
complaint() { printf '%s\n' "$1" | grep -E '^E: |^W: ' | head -n 1; }

command -v apt-get >/dev/null && command -v dpkg-query >/dev/null || stop no-apt
# sudo drops the variables of a proxy unless it is told to keep them.
if [ "$(id -u)" = 0 ]; then root() { "$@"; }
elif [ -n "${http_proxy-}${https_proxy-}" ] && sudo -n -E true 2>/dev/null; then root() { sudo -n -E "$@"; }
elif sudo -n true 2>/dev/null; then root() { sudo -n "$@"; }
else stop sudo; fi
native=$(dpkg --print-architecture) || stop dpkg

# Old versions of apt refuse flags that they don't know, and ignore such settings. So everything new is a setting.
dirs="-o Dir::State::lists=$own/lists -o Dir::Cache=$own/cache -o Acquire::Languages=none"
flags='-y --no-remove -o APT::Get::Mark-Auto=true -o APT::Get::AutomaticRemove=false'
unlocked() {
  program=$1
  shift
  root env LC_ALL=C LANGUAGE= "$program" -q $dirs -o Debug::NoLocking=true -o Acquire::http::Timeout=30 "$@" 2>&1
}
simulate() { unlocked apt-get -s $flags install "$@"; }
versions() { printf '%s\n' "$1" | sed -n 's/^Inst \([^ ]*\) [^(]*(\([^ ]*\) .*/\1=\2/p'; }

# Sets $packages to a line "NAME VERSION SELECTION STATE" for each package, named as apt names it.
list_packages() {
  packages=$(dpkg-query -W -f '${Package} ${Architecture} ${Status} ${Version}\n') || stop dpkg
  packages=$(printf '%s\n' "$packages" | awk -v native="$native" '$5 != "not-installed" && $5 != "config-files" {
    print $1 ($2 == native || $2 == "all" ? "" : ":" $2), $6, $3, $5 }')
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

# Prints the packages that an interrupted dpkg has left, or "-" if only its journal shows that. A simulation doesn't notice either.
unfinished() {
  printf '%s\n' "$packages" | awk '$4 != "installed" { printf "%s ", $1; found = 1 } END { exit !found }' && return
  ls /var/lib/dpkg/updates 2>/dev/null | grep -q '^[0-9]*$' && echo -
}

lists_age() { refreshed=$(stat -c %Y "$own/refreshed" 2>/dev/null) && echo $(($(date +%s) - refreshed)); }

# Refreshes alsbot's own lists, unless that has succeeded within $1 seconds. It prints why it has failed. apt-get may end with
# status 0 although a server didn't answer. Its hooks are off, because they would record the system's lists as fresh.
refresh() (
  [ -d "$own/cache/archives/partial" ] || root install -d "$own/lists/partial" "$own/cache/archives/partial" 2>&1 || exit
  exec 9<"$own"
  flock -w 200 9 || { echo 'another refresh is still running'; exit 1; }
  if age=$(lists_age) && [ "$age" -ge 0 ] && [ "$age" -lt "$1" ]; then exit 0; fi
  printf '#clear APT::Update::%s;\n' Post-Invoke Post-Invoke-Success | root tee "$own/apt.conf" 2>&1 >/dev/null || exit
  out=$(unlocked apt-get -c "$own/apt.conf" -o APT::Update::Error-Mode=any update 9<&-) || { complaint "$out"; exit 1; }
  if printf '%s\n' "$out" | grep -E '^W: .*(Failed to fetch|GPG error|signature verification|index files failed)'; then exit 1; fi
  root touch "$own/refreshed" 2>&1
)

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
    for dir in /boot/ /usr/ /var/; do df -Pk "$dir" 2>/dev/null | sed -n "2s|^|df $dir |p"; done
  } | awk -v download="$download" -v image="${image:-0}" -v initrd="${initrd:-0}" '
    $1 == "have" { have[$2] = 1 }
    $1 == "Package:" { new = !($2 in have); if ($2 ~ /^linux-image-/) kernel = 1 }
    $1 == "Size:" { fetched += download * $2 / 1024 }
    $1 == "Installed-Size:" { if (new) added += $2; else if ($2 > largest) largest = $2 }
    $1 == "df" { free[$NF] = $6; need[$NF] += 1024 }
    $1 == "df" && $2 ~ /boot.$/ { need[$NF] += initrd + kernel * (image + initrd) }
    $1 == "df" && $2 ~ /usr.$/ { need[$NF] += added + largest }
    $1 == "df" && $2 ~ /var.$/ { need[$NF] += fetched }
    END {
      for (at in free) if (free[at] < need[at]) { printf "apt:problem full %s %d %d\n", at, free[at], need[at]; full = 1 }
      exit full
    }'
}
