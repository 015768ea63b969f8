#: name apt-retire
# Removes alsbot's pins, kept packages and package lists from a host that leaves it, and frees the runs_dir $1 for another installation.
# Other parts set the variables, and the list is split on purpose.
# shellcheck disable=SC2086,SC2154
. apt/parts/shell.sh
. apt/parts/pins.sh
. apt/parts/kept.sh

root rm -rf "$pin_file" "${kept_sets%/*}" || exit
rm -f -- "$1/.owner" || exit
for version in $undone; do say lifted "$version"; done
