# Checks the kept debs, as root. $1 is the node's architecture, and $2 the directory of all sets. The other arguments are NAME=VERSION.
# Each gets a line "NAME STATE FILE". The state is "sound", "damaged", "missing", or "other-scripts" for a sound deb whose maintainer
# scripts aren't those of the installed version.
# The list of scripts is split on purpose, and package.sh sets it.
# shellcheck disable=SC2034,SC2086,SC2154
native=$1 sets=$2
shift 2
for version; do
  name=${version%%=*} state=missing
  name_files "$name" "${version#*=}"
  for deb in "$sets"/*/"$stem.deb"; do
    [ -e "$deb" ] || continue
    state=damaged
    find_package "$name" || scripts=''
    now=$(sha256sum - $scripts <"$deb")
    noted=$(cat "${deb%.deb}.sums")
    if [ -z "$now" ] || [ "${now%% *}" != "${noted%% *}" ]; then continue; fi
    state=other-scripts
    [ "$(printf '%s\n' "$now" "$noted" | sort | uniq -u)" ] || state=sound
    break
  done 2>/dev/null
  echo "$name $state $deb"
done
