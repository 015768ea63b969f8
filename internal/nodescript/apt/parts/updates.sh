# These functions of read.sh list a node's updates, and plan their installation.
# Lists and patterns lack quotes on purpose, awk's programs are quoted, and other parts share the variables.
# shellcheck disable=SC2016,SC2046,SC2086,SC2154,SC2254

# Reports the source of each update, unless it has the package's name and version.
report_sources() {
  [ -n "$updates" ] || return 0
  (feed "$updates$newline-$newline$packages" awk '
    $0 == "-" { installed = 1 }
    !installed { waits[$1] = 1; next }
    ($1 in waits) && ($5 != $1 || $6 "" != $2) { print "apt:source", $1, $5, $6 }')
}

# Prints "NAME INSTALLED CANDIDATE FIX MARK ARCHIVE" for each update. FIX is the newest version from a security source that the
# candidate includes, or "-". ARCHIVE names where the candidate comes from, if none of its origins has a security source.
# apt lists versions from the newest down. Versions are compared as text, because 1.10 and 1.1 are the same number.
# $1 has a line "failed URL" for each source that has failed, the lines of secure_origins, and apt's policy. Call it in a subshell.
read_policy() {
  feed "$1" awk -f apt/awk/plain_source.awk -f apt/awk/policy.awk
}

# Succeeds if the pattern $2 of os.exclude matches the package $1. A pattern without an architecture matches all architectures.
matches() {
  case $1 in $2 | $2:*) return 0 ;; *:*) return 1 ;; esac
  case $2 in *:*) ;; *) return 1 ;; esac
  case $1 in ${2%:*}) ;; *) return 1 ;; esac
  case $native in ${2##*:}) return 0 ;; esac
  [ "${2##*:}" = all ]
}

excluded() {
  for pattern in $exclude; do
    if matches "$1" "$pattern"; then return 0; fi
  done
  return 1
}

# Succeeds if the version $1 must stay out of a plan, and then sets $why.
held_back() {
  if among "$1" "$suspect"; then why=suspect
  elif among "$1" "$undone"; then why=undone
  elif [ -n "$tested" ] && ! among "$1" "$tested"; then why=untested
  else return 1; fi
}

# Reports each pattern of os.exclude that matches no installed package.
report_unmatched() {
  [ -n "$exclude" ] || return 0
  installed=$(printf '%s\n' "$packages" | cut -d ' ' -f 1)
  for pattern in $exclude; do
    for name in $installed; do
      if matches "$name" "$pattern"; then continue 2; fi
    done
    say unmatched "$pattern"
  done
}

# Reports each update, and collects those that nothing holds back in $security and $other.
sort_updates() {
  security='' other=''
  held='' due=''
  case $packages in *' hold '*) held=$(feed "$packages" awk '$3 == "hold" { printf "%s ", $1 }') ;; esac
  for_lines note_due "$upgrade"
  for_lines sort_update "$updates"
}
note_due() { [ "$1" != Inst ] || due="$due $2"; }
sort_update() {
  name=$1 from=$2 new=$3 fix=$4 mark=$5 kind=security why=''
  shift 5
  [ "$fix" != - ] || kind=other
  if excluded "$name"; then why=excluded
  elif among "$name" "$held"; then why=hold
  elif among "$mark" 'pinned downgrade unrefreshed'; then why=$mark
  elif among "$name" "$due"; then :
  elif [ "$mark" = phased ] && [ $kind = security ]; then new=$fix
  elif [ "$mark" != - ]; then why=$mark
  else why=$(obstacle "$name=$new"); fi
  [ -n "$why" ] || held_back "$name=$new"
  say update "$name" "$from" "$new" $kind $why
  [ $# = 0 ] || say unsorted "$name" "$@"
  if [ -n "$why" ]; then :
  elif [ $kind = security ]; then security="$security $name=$new"
  else other="$other $name=$new"; fi
}

# Prints why apt doesn't install these versions. Each of apt's solvers has other words for that, so this tries what would help.
# It asks the classic solver, because solver 3 never takes a package off hold.
obstacle() {
  if trial=$(unlocked apt-get -s -o APT::Solver=internal -o APT::Ignore-Hold=true install "$@"); then
    read_trial
    [ -z "$removes" ] || { echo removal; return; }
    for version in $installs; do
      if among "${version%%=*}" "$held"; then echo needs-held; return; fi
    done
  fi
  echo dependencies
}

# Succeeds if apt can install these versions, without a removal and without a package that is on hold, excluded or held back.
# If one of the last two is the reason, it sets $why.
possible() {
  why=''
  # The plan usually has the very versions that were tried last.
  if [ "$*" != "$tried" ]; then
    tried=''
    simulate "$@" || return 1
    tried=$*
  fi
  for version in $installs; do
    if excluded "${version%%=*}"; then why=needs-excluded; return 1; fi
    if held_back "$version"; then why=needs-$why; return 1; fi
  done
}

# Adds to $taken those of its arguments that are possible, and reports the others. Halving keeps the simulations few.
take() {
  if [ $# = 0 ] || possible $taken "$@"; then taken="$taken $*"
  elif [ $# = 1 ]; then say aside "${1%%=*}" "${why:-$(obstacle $taken "$1")}"
  else
    take $(printf '%s\n' "$@" | sed -n 'p;n')
    take $(printf '%s\n' "$@" | sed -n 'n;p')
  fi
}

# Prints the line "secure", and the line with the origin, for each security source. apt doesn't list a source without packages, but it
# keeps the source's Release file. Call it in a subshell.
secure_origins() {
  exec $sudo find "$own/lists" -maxdepth 1 -name '*Release' -exec awk -v mark="$security_release" '
    /^Origin: / { origin[FILENAME] = $0 }
    $0 ~ mark { secure[FILENAME] = 1 }
    END { for (file in secure) print "secure\n" origin[file] }' {} + 2>/dev/null
}

# The simulation of the upgrade and the policy are two sources. If the policy misses an update, its layout is not understood.
require_in_policy() {
  case "$1 $3" in 'Inst ['*)
    [ "$3" = "[${4#?}]" ] || has_line_with "$2 " "$updates" || stop simulation "apt-cache policy doesn't show the update of $2" ;;
  esac
}

# Stops if apt would take updates from a later release of the distribution. Debian's testing and unstable have no number.
refuse_next_release() {
  [ -n "$number" ] && [ -n "$codename" ] || return 0
  later=$(feed "$sources$newline$policy" awk -v distribution="$system" -v number="$number" -v codename="$codename" -f apt/awk/next_release.awk)
  [ -z "$later" ] || stop next-release "$codename" "$later"
}

read_updates() {
  # A plan needs new lists, or people would approve versions that have left the archive.
  # A plan of the security updates has names only if it repeats one that has just refreshed them.
  case $mode,$* in security, | all,* | named,* | like,*) fresh=0 ;; esac
  refresh $fresh
  status=$?
  [ $status = 0 ] || find_age
  say age "$age"
  [ $status != 75 ] || stop refreshing
  [ $status = 0 ] || stop refresh "${failure%%"$newline"*}"
  if [ -n "$failure" ]; then
    printf '%s\n' "$failure" | each unrefreshed
    failure=$(printf '%s\n' "$failure" | sed 's/^/failed /')
  fi
  upgrade=$(unlocked apt-get -s dist-upgrade) || stop simulation "$(complaint "$upgrade")"
  sources=$(unlocked apt-cache policy) || stop simulation "$(complaint "$sources")"
  policy=$(unlocked apt-cache policy $(feed "$packages" cut -d ' ' -f 1)) || stop simulation "$(complaint "$policy")"
  refuse_next_release
  secure=$(secure_origins)
  case $secure$sources$newline in secure* | *-security[,"$newline"]* | *Debian-Security* | *o=UbuntuESM*) say security-source ;; esac
  updates=$(read_policy "$failure$newline$secure$newline$sources$newline$policy") || stop simulation
  case $sources in *o=UbuntuESM,*)
    printf '%s\n' "$sources" | grep -B 1 'o=UbuntuESM,' | grep -q '^ *[1-9]' && say esm
    printf '%s\n' "$sources" | grep -B 1 'o=UbuntuESM,' | grep -q '^ *[1-9].*infra-legacy' && say esm-legacy ;;
  esac
  sort_updates
  report_sources
  for_lines require_in_policy "$upgrade"
  taken=$security$other
  if [ -n "$taken" ] && ! possible $taken; then
    taken=''
    take $security
    take $other
  fi
  say listed
}

plan() {
  set --
  for version in $taken; do
    case $mode in
      security) among "$version" "$security $named" || continue ;;
      named) among "${version%%=*}" "$named" || continue ;;
    esac
    set -- "$@" "$version"
  done
  [ $# != 0 ] || return 0
  possible "$@" || stop simulation "$(complaint "$trial")"
  report_plan
  check_room 1 $installs
}
