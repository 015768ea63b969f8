# Follows like.sh, and plans as many of the approved versions as apt can still install. $named has them as approved/NAME=VERSION.
# shellcheck shell=sh disable=SC2046,SC2086,SC2154

# Succeeds if apt installs these versions with no others than approved ones. $wanted then has them, with all that they need.
fits() {
  wanted=$(printf '%s\n' "$@" | sort -u | tr '\n' ' ')
  add_needed || return
  for version in $installs; do among "$version" "$wanted" || return; done
}

# Adds to $fitting those of its arguments that fit, and reports the others. Halving keeps the simulations few.
fit() {
  if [ $# = 0 ]; then :
  elif fits $fitting "$@"; then fitting=$wanted
  elif [ $# != 1 ]; then
    fit $(printf '%s\n' "$@" | sed -n 'p;n')
    fit $(printf '%s\n' "$@" | sed -n 'n;p')
  else
    case $trial in
      *"E: Version '${1#*=}' for '${1%%=*}' was not found"*) say like "${1%%=*}" gone ;;
      *) say like "${1%%=*}" needs ;;
    esac
  fi
}

plan_narrow() {
  # shellcheck disable=SC2034 # proved_versions reads it.
  release=approved fitting=''
  sort_proved
  absent="$absent $wanted" # An update may need another one whose approved version is no longer the newest.
  fit $wanted
  [ -n "$fitting" ] || return 0
  fits $fitting || stop simulation "$(complaint "$trial")"
  report_plan
  check_room 1 $fitting
}
