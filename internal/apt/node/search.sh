# Searches the changelogs of the installed packages for the CVE ID $1, once for each source and version. For each that names the ID,
# it prints "names SOURCE VERSION PLACE" and the changelog's entries. PLACE is "-" except for a kernel, where it is one of:
#   running   This kernel runs.
#   rebuilt   An older build of this kernel runs.
#   idle      Another kernel runs.
wanted=$1
list_packages
running=$(uname -r)
searched='' missing=''
while read -r name _ _ _ source version; do
  name=${name%%:*} place=-
  case $name in
    linux-image-"$running" | linux-image-"$running"-unsigned | linux-image-unsigned-"$running" | linux-modules-"$running")
      if [ -n "$(newer_build "$running")" ]; then place=rebuilt; else place=running; fi ;;
    linux-image-[0-9]* | linux-image-unsigned-[0-9]* | linux-modules-[0-9]*) place=idle ;;
    # Headers and tools have the kernel's changelog too, and say nothing about the kernel that runs.
    linux-image-* | linux-modules-* | linux-headers-* | linux-libc-dev | linux-kbuild-* | linux-compiler-* | linux-*tools* | \
      linux-perf | linux-config-* | linux-doc* | linux-source*) continue ;;
    *) case $source in '' | linux | linux-meta*) continue ;; esac ;;
  esac
  one=$source/$version/$place
  if among "$one" "$searched"; then continue; fi
  file=/usr/share/doc/$name/changelog.Debian.gz
  [ -r "$file" ] || file=/usr/share/doc/$name/changelog.gz
  if [ ! -r "$file" ]; then
    among "$one" "$missing" || missing="$missing $one"
    continue
  fi
  searched="$searched $one"
  if gzip -dc <"$file" 2>/dev/null | head -c 67108864 | grep -aq -e "$wanted[^0-9]" -e "$wanted\$"; then
    say names "$source" "$version" "$place"
    entries '' '' "$wanted" <"$file" | grep -B 1 '^apt:cve ' | grep '^apt:entry ' | tail -n 1
  fi
done <<END
$packages
END
for one in $missing; do
  among "$one" "$searched" || say without "${one%%/*}"
done
set -- $searched
say searched $#
say end
