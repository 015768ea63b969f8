# Checks the kept debs, as root. $1 is the node's architecture, and $2 the directory of all sets. The other arguments are NAME=VERSION.
# Each gets a line "NAME STATE FILE". The state is "sound", "damaged", "missing", or "other-scripts" for a sound deb whose maintainer
# scripts aren't those of the installed version. It is "linked" if those scripts have also made a link of one of its directories.
# The list of scripts is split on purpose, and package.sh sets it.
# shellcheck disable=SC2034,SC2086,SC2154
native=$1 sets=$2
shift 2

# Succeeds if the installed package has a link where the list $1 has a directory. dpkg would unpack through it, over the files of others.
# If the package has paths below a link, as below /lib, that link is the node's own.
has_new_link() {
  dpkg-query -L "$package" | awk '
    NR == FNR { if (sub(/\/[.]\/*$/, "")) was[substr($0, 2)] = 1; next }
    { is[$0] = 1; sub(/\/[^\/]*$/, ""); parent[$0] = 1 }
    END { for (path in was) if ((path in is) && !(path in parent)) print path }' "$1" - |
    while IFS= read -r path; do [ ! -L "$path" ] || echo yes; done | grep -q yes
}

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
    if [ -z "$(printf '%s\n' "$now" "$noted" | sort | uniq -u)" ]; then state=sound
    elif has_new_link "${deb%.deb}.list"; then state=linked
    else state=other-scripts; fi
    break
  done 2>/dev/null
  echo "$name $state $deb"
done
