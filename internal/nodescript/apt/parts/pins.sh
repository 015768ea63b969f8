# alsbot pins held versions out, so that unattended-upgrades and `apt-get upgrade` don't install them.
# Lists are split on purpose, apt.sh sets further variables, and the quoted program runs in another shell.
# shellcheck disable=SC2016,SC2034,SC2086,SC2154
pin_file=/etc/apt/preferences.d/00-alsbot-undone.pref

# Sets $undone to each NAME=VERSION in that file. Call it again just before a write, because another script may have added pins.
read_pins() {
  undone=''
  [ ! -e "$pin_file" ] || undone=$(awk '$1 == "Package:" { name = $2 } $1 == "Pin:" { printf "%s=%s ", name, $3 }' "$pin_file")
}
read_pins

. apt/parts/unattended.sh

# Reports a checksum of what the pins depend on, apart from the held versions. It needs $packages and $unattended.
report_pin_stamp() {
  [ -n "$unattended$undone" ] || return 0
  say pin-stamp "$(set +f; { echo "$unattended $packages"; cd "${pin_file%/*/*}" && grep -s '' preferences preferences.d/*; } | cksum)"
}

# Hides alsbot's pins from apt, and leaves all others. The scripts hold the versions in $undone back themselves, and say why.
hide_pins() {
  [ -n "$undone" ] && other_pins=$(mktemp -d) || return 0
  trap 'rm -rf "$other_pins"' EXIT
  find "${pin_file%/*}/" -mindepth 1 -maxdepth 1 ! -name "${pin_file##*/}" -exec ln -s -t "$other_pins" {} +
  dirs="$dirs -o Dir::Etc::PreferencesParts=$other_pins"
  unlocked_options="$unlocked_options -o Dir::Etc::PreferencesParts=$other_pins"
}

# Replaces the pins by one for each argument, which is NAME=VERSION. apt ignores the draft, whose name ends with a tilde.
write_pins() {
  [ $# != 0 ] || { root rm -f "$pin_file"; return; }
  for version; do
    printf 'Explanation: alsbot holds this update back. It lifts the pin when the update is released.\n'
    printf 'Package: %s\nPin: version %s\nPin-Priority: -1\n\n' "${version%%=*}" "${version#*=}"
  done | root sh -c 'umask 022; mkdir -p "${1%/*}" && cat >"$1$$~" && mv "$1$$~" "$1" || { rm -f "$1$$~"; exit 1; }' sh "$pin_file"
}

# Lifts the pins of the arguments, which have just been installed.
lift_pins() {
  staying='' lifted=''
  read_pins
  for version in $undone; do
    if among "$version" "$*" || among "+$version" "$*"; then lifted=yes; else staying="$staying $version"; fi
  done
  [ -z "$lifted" ] || write_pins $staying
}
