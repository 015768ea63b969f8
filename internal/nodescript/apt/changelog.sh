#: name apt-changelog
# Downloads one package of a source, prints the entries of its changelog, and removes the download. $1 is the source, $2 its
# installed version, and $3 the installed version of a package. Each further argument is a package that may have the changelog,
# as NAME=VERSION.
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/entries.sh

source=$1 from=$2 old=$3
shift 3

# The sweep removes what a power cut has left. A download takes less than an hour, because alsbot ends it before.
root install -d -m 755 "$own/changelogs" || stop download
root find "$own/changelogs" -mindepth 1 -maxdepth 1 -mmin +60 -exec rm -rf {} + 2>/dev/null
dir=$(root mktemp -d "$own/changelogs/XXXXXXXX") || stop download
trap 'root rm -rf "$dir"' EXIT
trap 'exit 1' HUP INT PIPE TERM
# apt downloads as the user _apt if that user may write there. The login user unpacks.
root sh -c 'chmod 755 "$1" && { chown _apt "$1" || :; }' sh "$dir" 2>/dev/null && cd "$dir" || stop download

# Prints "SIZE NAME=VERSION" for each of these packages, the smallest first. It also prints "kernel RELEASE" for a kernel on which
# one of them depends.
describe() {
  unlocked apt-cache show "$@" | awk -v native="$native" '
    $1 == "Package:" { name = $2 }
    $1 == "Architecture:" { foreign = ($2 == native || $2 == "all") ? "" : ":" $2 }
    $1 == "Version:" { version = $2 }
    $1 == "Size:" { size = $2 }
    $1 == "Depends:" && match($0, /linux-image-[0-9][^ ,]*/) { print "kernel", substr($0, RSTART + 12, RLENGTH - 12) }
    !NF && name != "" { if (!seen[name]++) print size, name foreign "=" version; name = "" }' | sort -n
}

# Downloads the package $2 of $1 bytes, and sets $deb. Four downloads may run at once, and together they take less than half of
# the free space.
fetch() {
  root find "$dir" -mindepth 1 -delete
  free=$(df -Pk "$dir" | awk 'NR == 2 { print $4 }')
  [ "${free:-0}" -gt $(($1 / 1024 * 8 + 1024)) ] || stop full
  (unlocked apt-get download "$2") >/dev/null || stop download
  deb=$(find "$dir" -name '*.deb')
  [ -r "$deb" ] || root chmod a+r "$deb" || stop download
}

# Prints "file PATH" for the changelog of the package $1 in $deb, or "link NAME" if that is a link into another package.
# changelog.gz is Debian's changelog only in a package that has no changelog.Debian.gz.
locate() {
  dpkg-deb --fsys-tarfile "$deb" 2>/dev/null | tar -tv 2>/dev/null | awk -v doc="./usr/share/doc/$1" -f apt/awk/locate_changelog.awk
}

# Prints "had ID" for each ID among the entries $1 that the installed changelog names too. Entries above the installed version
# don't count, because the node may have got the update in the meantime.
report_known_ids() {
  for offered in $offers; do
    installed=$(changelog_of "${offered%%[:=]*}") || continue
    { printf '%s\n' "$1" -; entries '' '' <"$installed"; } | awk -v from="$from" -v old="$old" '
      $0 == "-" { installed = 1 }
      !installed && $1 == "apt:cve" { new[$2] = 1 }
      installed && $1 == "apt:entry" && ($3 "" == from || $3 "" == old) { reached = 1 }
      reached && $1 == "apt:cve" && ($2 in new) { print "apt:had", $2; delete new[$2] }'
    return
  done
}

offers=$*
described=$(describe "$@")
queue=$(printf '%s\n' "$described" | grep '^[0-9]')
[ -n "$queue" ] || stop download
# Ubuntu's meta packages have a changelog of their own, which names no CVE. The kernel's is in the package of its modules.
case $source in linux-meta*)
  release=$(printf '%s\n' "$described" | sed -n 's/^kernel //p' | head -n 1)
  queue=$(describe "linux-modules-$release" | grep '^[0-9]') || stop none ;;
esac

for attempt in 1 2 3 4; do
  set -- $queue
  [ $# -ge 2 ] || break
  size=$1 package=$2
  shift 2
  queue=$*
  fetch "$size" "$package"
  found=$(locate "${package%%[:=]*}")
  case $found in
    file\ *)
      new=$(dpkg-deb --fsys-tarfile "$deb" 2>/dev/null | tar -xO "${found#* }" 2>/dev/null | entries "$from" "$old")
      printf '%s\n' "$new"
      report_known_ids "$new"
      say end
      exit ;;
    link\ [a-z0-9]*)
      # apt takes a name with other characters for a pattern.
      case ${found#* } in *[!a-z0-9+.-]*) continue ;; esac
      target=$(describe "${found#* }=${package#*=}" | grep -m 1 '^[0-9]' || describe "${found#* }" | grep -m 1 '^[0-9]')
      queue="$target $queue" ;;
    damaged) stop download ;;
  esac
done
stop none
