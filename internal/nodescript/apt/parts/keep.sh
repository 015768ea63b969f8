# Rebuilds the installed version of each package as a deb, from the node's own files. It runs as root, and needs no archive.
# $1 is the node's architecture, and $2 the directory for the debs. The other arguments are packages.
# Each gets a line "apt:keep NAME RESULT". The result is "kept", "full" or "failed".
# The list of dpkg's control files is split on purpose, and package.sh sets and reads further variables.
# shellcheck disable=SC2016,SC2034,SC2046,SC2086,SC2154
native=$1 dir=$2
shift 2
work=$dir/work tab=$(printf '\t')
umask 022
# This many KiB stay free for the node's own work.
reserve=65536

# Reads a package's entry in dpkg's status from $entry, and its list of files from $files. It writes the control file and a list of the
# ordinary files. It prints the version, the size, and "KIND CHECKSUM PATH PLACE" for each conffile and each diverted file.
# A path with others below it is a directory, even if the node has a link there, as it may for /lib.
sort_files() {
  exec awk -v work="$work" -v OFS="$tab" -f apt/awk/sort_files.awk <<END
$entry
-
$files
END
}

# Packs the path $1 from the place $2. A conffile that was deleted is packed empty, so that it stays deleted.
stage() {
  printf '.%s\n' "$1" >>"$work/stages" && mkdir -p "$work/staged${1%/*}" || return
  if [ -e ".$2" ] || [ -L ".$2" ]; then cp -pP ".$2" "$work/staged$1"; else : >"$work/staged$1"; fi
}

# Leaves an edited conffile out. dpkg would take the edit for the package's own text, and the next update would overwrite it.
add_conffile() {
  [ "$1" != obsolete ] || return 0
  if [ -e ".$3" ] && [ "$(md5sum <".$3")" != "$1  -" ]; then return 0; fi
  printf '%s\n' "$2" >>"$work/conffiles"
  if [ -e ".$3" ] && [ "$2" = "$3" ]; then printf '.%s\n' "$2" >>"$work/files"; else stage "$2" "$3"; fi
}

# Reads the lines of sort_files, and sets $version and $size.
take_files() {
  version='' size=0
  while IFS=$tab read -r kind value path place; do
    case $kind in
      Version:) version=$value ;;
      Installed-Size:) size=$value ;;
      conffile) add_conffile "$value" "$path" "$place" || return ;;
      diverted) { [ ! -e ".$place" ] && [ ! -L ".$place" ]; } || stage "$path" "$place" || return ;;
    esac
  done
  [ -n "$version" ]
}

# A file may be missing, as dpkg's path-exclude leaves some out. Any other complaint means that the archive is incomplete.
pack_data() {
  said=$(tar -c -f "$work/data.tar.gz" -I 'gzip -1' --format=gnu --no-recursion --no-unquote --ignore-failed-read \
    -v --quoting-style=literal --index-file="$work/$stem.list" \
    --warning=no-file-changed --transform='s,/\./*$,,S' -T "$work/files" -C "$work/staged" -T "$work/stages" 2>&1) || [ $? = 1 ] || return
  [ -z "$said" ] || ! printf '%s\n' "$said" | grep -v 'No such file or directory$'
}

# Prints the file $2 of $1 bytes as a member of an ar archive, which deb(5) describes.
member() {
  printf '%-16s%-12s%-6s%-6s%-8s%-10s`\n' "${2##*/}" 0 0 0 100644 "$1"
  cat "$2" || return
  [ $(($1 % 2)) = 0 ] || echo
  free=$((free - $1 / 1024))
}

print_deb() {
  set -- $(wc -c "$work/control.tar.gz" "$work/data.tar.gz")
  printf '!<arch>\n%-16s%-12s%-6s%-6s%-8s%-10s`\n2.0\n' debian-binary 0 0 0 100644 4 && member "$1" "$2" && member "$3" "$4"
}

# Prints "CAPABILITIES PATH" for each file that has got some by setcap. No deb can carry them.
print_capabilities() {
  command -v getcap >/dev/null || return 0
  tr '\n' '\0' <"$work/files" | xargs -0 getcap 2>/dev/null | sed -nE 's/^[.](.*[^= ]) (= )?(cap_[^[]*|=[eip]+)$/\3\t\1/p'
}

# Writes NAME_VERSION.deb. Beside it, the file .list has its paths, .caps their capabilities, and .sums the checksums of the deb and of
# the package's scripts.
keep() {
  result=failed
  [ ! -s "$work/stages" ] || { rm -rf "$work" && mkdir -p "$work/staged"; } || return
  : >"$work/stages" && : >"$work/conffiles" || return
  find_package "$1" && files=$(dpkg-query -L "$package") || return
  printf '%s\n' "package $1" "$files" >>"$dir/paths"
  sorted=$(sort_files) || return
  take_files <<END || return
$sorted
END
  # While the deb is written, its data is on the disk twice.
  [ $((free - 2 * size)) -ge $reserve ] || { result=full; return; }
  name_files "$1" "$version"
  pack_data || return
  capabilities=$(print_capabilities)
  [ -z "$capabilities" ] || printf '%s\n' "$capabilities" >"$dir/$stem.caps" || return
  tar -c -P -f "$work/control.tar" --format=gnu --transform='s,.*/[^/]*\.,./,' -C "$work" ./control ./conffiles $controls &&
    gzip -f "$work/control.tar" && print_deb >"$work/$stem.deb" && sha256sum - $scripts <"$work/$stem.deb" >"$dir/$stem.sums" &&
    mv "$work/$stem.list" "$work/$stem.deb" "$dir/" && result=kept
}

# A deb may have files that only root can read.
cd -P / && install -d -m 700 "$dir" "$work/staged" && : >"$dir/paths"
# The first seven words are df's heading.
note_free() { free=${11}; }
note_free $(df -Pk "$dir")
for name; do
  if [ "${free:-0}" -ge $reserve ]; then keep "$name"; else result=full; fi
  # What a failure has left would take the room of the next packages.
  [ $result = kept ] || rm -f "$work/data.tar.gz" "$work/$stem.deb"
  echo "apt:keep $name $result"
done
# Afterwards, a service that the update has broken has no process that could tell.
report_services "$dir/paths"
rm -rf "$work" "$dir/paths"
