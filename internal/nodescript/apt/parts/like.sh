# Plans the versions that an earlier run has proved, and no others. $named has them as RELEASE/NAME=VERSION.

# Prints "NAME=VERSION INSTALLED SELECTION OFFER" for each version that was proved on this node's release. OFFER is "pinned" if apt
# has the version and wouldn't choose it. A phased release doesn't count as a pin, because the version has been tried.
proved_versions() {
  { printf '%s\n' "$packages" | sed 's/^/have /'; printf '%s\n' "$policy"; } |
    awk -v named="$named" -v release="$(echo $release | tr 'A-Z ' 'a-z-')" -f apt/awk/proved.awk
}

# Reports what becomes of each proved version. It collects the updates in $wanted, and the packages that aren't installed in $absent.
sort_proved() {
  wanted='' absent=''
  while read -r version have selection state; do
    [ -n "$version" ] || continue
    name=${version%%=*}
    if [ "$have" = - ]; then
      state=absent
      excluded "$name" || held_back "$version" || absent="$absent $version"
    elif [ "$have" = "${version#*=}" ]; then state=same
    elif dpkg --compare-versions "$have" gt "${version#*=}"; then state=newer
    elif excluded "$name"; then state=excluded
    elif [ "$selection" = hold ]; then state=hold
    elif held_back "$version"; then state=$why
    fi
    [ "$state" != due ] || wanted="$wanted $version"
    say like "$name" "$state"
  done <<END
$(proved_versions)
END
}

# Prints the packages that the simulation in $trial misses or would have to take off hold.
lacking() {
  printf '%s\n' "$trial" | awk '
    held { for (i = 1; i <= NF; i++) printf "%s ", $i }
    { held = /held packages will be changed/; for (i = 1; i < NF; i++) if ($i ~ /Depends:$/) printf "%s ", $(i + 1) }'
}

# Adds to $wanted the absent packages that the updates need, such as a new kernel. Left to itself, apt would take their newest
# versions. It fails if the last simulation, which is in $trial, has failed.
add_needed() {
  while :; do
    simulate $wanted
    status=$? tried='' more='' needed=$(lacking)
    for version in $installs; do needed="$needed ${version%%=*}"; done
    for version in $absent; do
      if among "${version%%=*}" "$needed" && ! among "$version" "$wanted"; then more="$more $version"; fi
    done
    [ -n "$more" ] || return $status
    wanted=$wanted$more
  done
}

plan_like() {
  sort_proved
  [ -n "$wanted" ] || return 0
  if ! add_needed; then
    gone=$(printf '%s\n' "$trial" | sed -n "s/^E: Version '\(.*\)' for '\(.*\)' was not found/\2=\1/p; s/^E: Unable to locate package //p")
    [ -z "$gone" ] || stop gone $gone
    [ -z "$(lacking)" ] || stop unproved $(lacking)
    stop simulation "$(complaint "$trial")"
  fi
  extra=$(printf '%s\n' $installs $wanted $wanted | sort | uniq -u)
  [ -z "$extra" ] || stop unproved $extra
  report_plan
  check_room 1 $wanted
}
