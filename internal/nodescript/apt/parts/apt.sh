# Follows shell.sh in every script that uses apt or dpkg.
own=/var/cache/alsbot/apt
each() { sed -n "s/^./apt:$1 &/p"; }
stop() { say problem "$@"; exit 1; }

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
# The first question to dpkg also tests sudo.
if ! native=$($sudo dpkg --print-architecture 2>/dev/null); then
  refusal=$(root true 2>&1) || stop sudo "$(sudo_error "$refusal")"
  native=$(dpkg --print-architecture) || stop dpkg
fi

# Unless apt is told the architectures, each of its programs asks dpkg for them two or three times. So it is told if there is only one.
# dpkg lists further ones in its file arch. Versions without abitable, such as that of Ubuntu 12.04, have them in their config.
architectures=''
[ ! -e /usr/share/dpkg/abitable ] || architectures="-o APT::Architectures::=$native"
if [ -e /var/lib/dpkg/arch ]; then
  while read -r name || [ -n "$name" ]; do [ "$name" = "$native" ] || architectures=''; done </var/lib/dpkg/arch || architectures=''
fi

proxies=''
for name in http_proxy https_proxy ftp_proxy all_proxy no_proxy HTTP_PROXY HTTPS_PROXY FTP_PROXY ALL_PROXY NO_PROXY; do
  eval "proxies=\$proxies\${$name+$name=\$$name\$newline}"
done

# Runs env as root, with the login's proxy. sudo drops those variables, and sudo-rs ignores -E. The values travel on the input,
# because they may contain a password, and sudo writes its arguments into the log. This replaces the shell, so call it in a subshell.
root_env() {
  [ -n "$proxies" ] || exec $sudo env "$@"
  feed "${proxies%"$newline"}" $sudo sh -c 'while IFS= read -r proxy; do export "$proxy"; done; exec env "$@" </dev/null' sh "$@"
}

# Old versions of apt refuse flags that they don't know, and ignore such settings. So everything new is a setting.
dirs="-o Dir::State::lists=$own/lists -o Dir::Cache=$own/cache -o Acquire::Languages=none $architectures"
flags='-y --no-remove -o APT::Get::Mark-Auto=true -o APT::Get::AutomaticRemove=false'
unlocked_options="-q $dirs -o Debug::NoLocking=true -o Acquire::http::Timeout=30"

# Runs one of apt's programs without its locks. Call it in a subshell, as root_env.
unlocked() {
  program=$1
  shift
  root_env LC_ALL=C LANGUAGE= "$program" $unlocked_options "$@" 2>&1
}

# Reads the simulation in $trial. It sets $installs to its NAME=VERSION, and $removes to the names of the packages that would go.
read_trial() {
  installs='' removes=''
  for_lines note_action "$trial"
}
note_action() {
  case "$1 $3" in
    'Inst ('*) installs="$installs $2=${3#?}" ;;
    'Inst ['*) installs="$installs $2=${4#?}" ;;
    'Remv '*) removes="$removes $2" ;;
  esac
}

# Simulates the installation of some NAME=VERSION into $trial, and reads it.
simulate() {
  trial=$(unlocked apt-get -s $flags install "$@")
  simulated=$?
  read_trial
  return $simulated
}

# Reports the installations of the simulation in $trial.
report_plan() { for_lines report_action "$trial"; }
report_action() { [ "$1" != Inst ] || say plan "$@"; }

# Sets $packages to a line "NAME VERSION SELECTION STATE SOURCE SOURCE_VERSION" for each package, named as apt names it. dpkg gives
# the source's name and version only where they differ from the package's.
list_packages() {
  packages=$(dpkg-query -W -f '${Package} ${Architecture} ${Status} ${Version} ${Source}\n') || stop dpkg
  packages=$(feed "$packages" awk -v native="$native" '$5 != "not-installed" && $5 != "config-files" {
    gsub(/[()]/, "", $8)
    print $1 ($2 == native || $2 == "all" ? "" : ":" $2), $6, $3, $5, ($7 == "" ? $1 : $7), ($8 == "" ? $6 : $8) }')
}

# Sets $holder to the ID and the name of a process that holds one of dpkg's locks. These are fcntl locks, which flock(1) doesn't see.
find_lock_holder() {
  holder=''
  read -r _ 2>/dev/null </proc/locks || return 0
  holders=$(awk '$2 == "POSIX" && $5 > 0 && !seen[$5]++ { print "/proc/" $5 "/fd" }' /proc/locks)
  [ -z "$holders" ] || holder=$($sudo find $holders -lname '*/dpkg/lock*' -print -quit 2>/dev/null)
  holder=${holder#/proc/}
  holder=${holder%%/*}
  [ -z "$holder" ] || holder="$holder $(cat "/proc/$holder/comm")"
}

# Succeeds if dpkg was interrupted, and sets $left to the kind of problem with its packages. A simulation doesn't notice any of it.
#   unremoved     The removal of these packages has to be finished.
#   reinstall     These packages have to be unpacked again, so dpkg refuses to configure them.
#   interrupted   These packages have to be configured. "-" means that only dpkg's journal shows the interruption.
is_unfinished() {
  left=''
  case $packages in *' half-installed '* | *' unpacked '* | *' half-configured '* | *' triggers-awaited '* | *' triggers-pending '*)
    left=$(dpkg-query -W -f '${Package} ${Architecture} ${Status}\n' | awk -v native="$native" -f apt/awk/unfinished.awk) ;;
  esac
  find_files /var/lib/dpkg/updates/ '[0-9]*'
  for file in $files; do
    case $file in *[!0-9]*) ;; *) left=${left:-interrupted -} ;; esac
  done
  [ -n "$left" ]
}

# Reports each filesystem that lacks the room for packages NAME=VERSION. $1 is 1 if they still have to be downloaded. Any package
# may have the initramfs built again, beside the old one, and a new kernel adds an image and an initramfs.
check_room() {
  download=$1
  shift
  if [ -r /boot/ ]; then as=''; else as=$sudo; fi
  images=$($as find /boot/ -maxdepth 1 \( -name 'vmlinuz-*' -o -name 'initrd.img-*' \) -printf '%f %k\n' 2>/dev/null)
  shown=$(unlocked apt-cache show "$@")
  places=''
  for dir in /boot/ /usr/ /var/ "$own"; do [ ! -d "$dir" ] || places="$places $dir"; done
  disks=$(df -Pk $places 2>/dev/null)
  next=$newline-$newline
  (feed "$packages$next$images$next$shown$next$disks" awk -v download="$download" -v places="$places" -f apt/awk/room.awk)
}
