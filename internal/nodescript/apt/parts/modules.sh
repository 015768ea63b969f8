# These functions find the packages of alsbot's last installation that have modules of an interpreter.
# Lists are split on purpose, and other parts set further variables.
# shellcheck shell=sh disable=SC2046,SC2086,SC2116,SC2154

# Prints "module PACKAGE INSTALLED INTERPRETERS" for each language of the packages. It takes the tests of find for dpkg's lists of files.
list_modules() {
  lists=$(find /var/lib/dpkg/info/ -name '*.list' "$@" -printf '%T@ %p\n' 2>/dev/null)
  languages=$(cat apt/languages.txt)
  [ -z "$lists" ] || (feed "$lists" awk -v languages="$(echo $languages)" -v only="$only" -f apt/awk/modules.awk)
}

# Prints the lines of list_modules for what has been installed since alsbot's last installation or undo began.
list_new_modules() {
  began=/var/cache/alsbot/apt/installing
  [ ! -e "$began" ] || list_modules -newer "$began"
}
