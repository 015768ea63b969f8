#: name apt-search
# Searches the changelogs of the installed packages for the CVE ID $1, once for each source and version. $2 matches the file names
# of interpreters. For each source that names the ID, it prints "names SOURCE VERSION" and the newest entry with the ID.
# Then follows "kernel RELEASE FLAVOUR VERSION" for a kernel, and otherwise "installed TIME" and the lines of users.sh.
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/reboot.sh
. apt/parts/entries.sh
. apt/parts/processes.sh
. apt/parts/oldcode.sh
. apt/parts/users.sh

wanted=$1 interpreters=$2 users=''
list_packages
running=$(uname -r)
# Each word is PACKAGE=RELEASE. Ubuntu has the changelog in the package of the modules, which has the System.map.
kernels=" $(dpkg-query -S '/boot/vmlinu?-*' '/boot/System.map-*' 2>/dev/null |
  sed -n 's/^\([^ :]*\)[^ ]*: .boot.[^-]*-/\1=/p' | tr '\n' ' ')"

# Sets $kernel to the release of the kernel in the package $1, or to nothing. Some packages get their file in /boot from a script.
find_kernel() {
  case $kernels in *" $1="*) kernel=${kernels#*" $1="}; kernel=${kernel%% *}; return ;; esac
  case $1 in
    *-dbg | *-dbgsym) kernel='' ;;
    linux-image-[0-9]* | linux-modules-[0-9]*) kernel=${1#linux-*-}; kernel=${kernel%-unsigned} ;;
    *) kernel='' ;;
  esac
}

# Prints the line $1 for the kernel with the release $2, whose package has the version $3.
report_kernel() {
  split_kernel "$2"
  say "$1" "$2" "${flavour:--}" "$3"
}

searched='' missing='' running_version=''
while read -r name own_version _ _ source version; do
  name=${name%%:*}
  find_kernel "$name"
  [ "$kernel" != "$running" ] || running_version=$own_version
  # Headers and tools have the kernel's changelog too, and say nothing about the kernel that runs.
  [ -n "$kernel" ] || case $name in
    linux-image-* | linux-modules-* | linux-*headers-* | linux-libc-dev | linux-kbuild-* | linux-compiler-* | linux-*tools* | \
      linux-perf | linux-config-* | linux-doc* | linux-source* | proxmox-headers-* | pve-headers-*) continue ;;
    *) case $source in '' | linux | linux-meta* | proxmox-kernel-[0-9]*) continue ;; esac ;;
  esac
  one=$source/$version/$kernel
  if among "$one" "$searched"; then continue; fi
  if ! file=$(changelog_of "$name"); then
    among "$one" "$missing" || missing="$missing $one"
    continue
  fi
  searched="$searched $one"
  if gzip -dc <"$file" 2>/dev/null | head -c 67108864 | grep -aq -e "$wanted[^0-9]" -e "$wanted\$"; then
    say names "$source" "$version"
    entries '' '' "$wanted" <"$file" | grep -B 1 '^apt:cve ' | grep '^apt:entry ' | sed -n 1p
    if [ -n "$kernel" ]; then report_kernel kernel "$kernel" "$own_version"; else report_use "$source" </dev/null; fi
  fi
done <<END
$packages
END
if has_newer_build "$running"; then running_version=$built; fi
report_kernel running "$running" "$running_version"
if is_hardware; then say hardware; fi
for one in $missing; do
  among "$one" "$searched" || say without "${one%%/*}"
done
set -- $searched
say searched $#
say end
