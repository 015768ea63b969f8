# These functions keep alsbot's own package lists fresh.

# Sets $age to the seconds since the last refresh. It fails if there was none.
find_age() {
  age=''
  refreshed=$(stat -c %Y "$own/refreshed" 2>/dev/null) && age=$(($(date +%s) - refreshed))
}

# These lines of a Release file mark a security source.
security_release='^(Suite|Codename): .*-security$|^Label: Debian-Security$|^Origin: UbuntuESM'

# Runs a command as root, and prints only why it has failed.
quietly() { said=$($sudo "$@" 2>&1) || { complaint "$said"; return 1; }; }

has_lists() { [ -d "$own/cache/archives/partial" ] && [ -r "$own" ]; }

# Each directory is named, because some versions of install give the parents the mode that the umask leaves.
make_lists() {
  quietly install -d -m 755 "${own%/*}" "$own" "$own/lists" "$own/lists/partial" "$own/cache" "$own/cache/archives" \
    "$own/cache/archives/partial"
}

# This script runs its arguments, and ends them when alsbot no longer reads. Only a failed write shows that, so the script writes
# an empty line to its standard error from time to time. It has to run as root, because the login user can't end root's apt-get.
while_read='
  "$@" 2>&1 &
  work=$!
  (
    trap "" PIPE
    while sleep 2 2>/dev/null; kill -0 $work 2>/dev/null; do echo >&2 || kill $work; done
  ) >/dev/null &
  watch=$!
  trap "kill $work" TERM
  wait $work
  status=$?
  kill $watch 2>/dev/null
  exit $status'

# Updates the lists, and leaves apt's output in $out. apt-get may end with status 0 although a server didn't answer.
update_lists() {
  out=$(root_env LC_ALL=C LANGUAGE= sh -c "$while_read" sh \
    apt-get $unlocked_options -c "$own/apt.conf" -o APT::Update::Error-Mode=any update 9<&-) || return
  ! has_line_with 'W: ' "$out" || ! printf '%s\n' "$out" | grep -Eq '^W: .*(Failed to fetch|GPG error|signature verification|index files failed)'
}

# Prints "PREFIX URL" for each of apt's sources. The source's lists have names that begin with PREFIX.
sources_in_use() {
  unlocked apt-get --print-uris update | awk '
    { url = substr($1, 2, length($1) - 2); sub("://[^/]*@", "://", url) }
    sub(/(In)?Release$/, "", url) && sub(/(In)?Release$/, "", $2) { print $2, url }'
}

# Prints "PREFIX URL REASON" for each source that $out complains of. It fails if an error belongs to no source.
failed_sources() {
  { sources_in_use | sed 's/^/source /'; printf '%s\n' "$out"; } | awk -f apt/awk/plain_source.awk -f apt/awk/failed_sources.awk
}

release_of() { root find "$1" -maxdepth 1 \( -name "${2}InRelease" -o -name "${2}Release" \) -exec cat {} + 2>/dev/null; }
identity_of() { release_of "$@" | grep -E '^(Origin|Label|Suite|Codename|Version|NotAutomatic|ButAutomaticUpgrades|Default-Pin):'; }

# Takes over the system's lists of the failed sources in $failed, in two cases. If a source has changed its name, the system's
# lists show which name its admin has accepted. If alsbot has no lists of a source, apt would otherwise forget the source's pins,
# and replace its packages with those of other sources. It succeeds if another update may now go further.
follow_system() {
  system=$(apt-config shell lists Dir::State::lists/d | sed "s/^lists='//; s/'\$//")
  renamed=1
  while read -r prefix _ reason; do
    theirs=$(identity_of "$system" "$prefix")
    ours=$(identity_of "$own/lists" "$prefix")
    case $reason in
      *' changed its '*)
        [ -n "$theirs" ] && [ "$theirs" != "$ours" ] || continue
        quietly find "$own/lists" -maxdepth 1 -type f -name "$prefix*" -delete >/dev/null && renamed=0
        ;;
      *) [ -z "$(release_of "$own/lists" "$prefix")" ] || continue ;;
    esac
    quietly find "$system" -maxdepth 1 -type f -name "$prefix*" \( -name '*Release*' -o -name '*_Packages*' \) \
      -exec cp -pn -t "$own/lists" {} + >/dev/null
  done <<END
$failed
END
  return $renamed
}

# Succeeds if a security source is not among the failed sources in $failed. The lists may still have sources that were removed.
security_is_fresh() {
  for prefix in $(sources_in_use | cut -d ' ' -f 1); do
    if among "$prefix" "$(printf '%s\n' "$failed" | awk '{ printf "%s ", $1 }')"; then continue; fi
    if release_of "$own/lists" "$prefix" | grep -E "$security_release" >/dev/null; then return 0; fi
  done
  return 1
}

# Succeeds if a full disk is why the update in $out has failed, and prints that. apt often blames a source or its signature instead.
lacks_room() {
  for dir in "$own" /tmp; do
    df -Pk "$dir" | awk 'NR == 2 && $2 > 0 && $4 < 256 { full = 1 } END { exit !full }' || continue
    echo "$dir: No space left on device"
    return
  done
  cause=$(printf '%s\n' "$out" | grep -m 1 -oE 'No space left on device|Disk quota exceeded') && echo "$own: $cause"
}

# Updates alsbot's own lists. If it fails, it prints why. A source may fail as long as a security source is fresh: it then prints
# "URL REASON" for each such source, and succeeds. apt's hooks are off, because they would record the system's lists as fresh.
# Call it in a subshell.
renew_lists() {
  [ -s "$own/apt.conf" ] || printf '#clear APT::Update::%s;\n' Post-Invoke Post-Invoke-Success | quietly tee "$own/apt.conf" || exit
  if update_lists || { failed=$(failed_sources) && follow_system && update_lists; }; then
    [ ! -e "$own/incomplete" ] || quietly rm "$own/incomplete" || exit
    quietly touch "$own/refreshed"
    exit
  fi
  if lacks_room; then exit 1; fi
  if failed=$(failed_sources) && security_is_fresh; then
    quietly touch "$own/incomplete" "$own/refreshed" || exit
    printf '%s\n' "$failed" | cut -d ' ' -f 2-
    exit 0
  fi
  printf '%s\n' "$out" | grep -m 1 -E '^E: |^W: .*(Failed to fetch|GPG error|signature verification)' || complaint "$out"
  exit 1
}

# Renews the lists, unless all are younger than $1 seconds. It sets $age, and $failure to what renew_lists has printed.
# The status 75 means that another refresh hasn't ended.
refresh() {
  failure=''
  has_lists || failure=$(make_lists) || return
  {
    flock -w 200 9 || return 75
    if [ "$1" != 0 ] && find_age && [ "$age" -ge 0 ] && [ "$age" -lt "$1" ] && [ ! -e "$own/incomplete" ]; then return 0; fi
    failure=$(renew_lists) && age=0
  } 9<"$own"
}
