#: name apt-kernels
# Reports a node's old kernels, and purges the approved ones. Each argument after $1 is RELEASE/NAME=VERSION, a package of an approved
# kernel. $1 is "check", which changes nothing, or "purge", which removes all of those packages that are still installed, or none.
#
# Lists are split into words on purpose, awk's programs are quoted, and apt.sh and reboot.sh set further variables.
# shellcheck disable=SC2046,SC2086,SC2016,SC2154
. apt/parts/shell.sh
. apt/parts/apt.sh
. apt/parts/reboot.sh
. apt/parts/hook.sh

mode=$1
shift
approved=$(printf '%s\n' "$@" | sed 's|.*/||')

# apt gets no sources, so it can't install anything in a kernel's place, and a refresh of the lists can't disturb it.
offline='-q -o Dir::Etc::sourcelist=/dev/null -o Dir::Etc::sourceparts=/dev/null -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache='
purge='-y -o APT::Get::AutomaticRemove=false purge'
pretend() { root env LC_ALL=C LANGUAGE= apt-get -s $offline -o Debug::NoLocking=true "$@" 2>&1; }
touched() { printf '%s\n' "$1" | awk '$1 == "Remv" || $1 == "Purg" || $1 == "Inst" { print $2 }'; }
names() { printf '%s\n' "$@" | sed 's/=.*//'; }
in_a_line() { tr '\n' ' '; }

# Succeeds if apt would purge these NAME=VERSION, and change no other package.
purges_only() {
  trial=$(pretend $purge $(names "$@")) && [ "$(touched "$trial" | sort)" = "$(names "$@" | sort)" ]
}

# Succeeds if a newer kernel of the same flavour as $1 is installed. Sets $stem to the release without its flavour, which names such
# packages as the common headers. If another flavour shares those packages, $stem is the whole release.
is_superseded() {
  split_kernel "$1"
  own_version=$kernel_version own_flavour=$flavour stem=$kernel_version superseded=''
  for other in $images; do
    split_kernel "${other#*/}"
    if [ "$flavour" != "$own_flavour" ]; then
      [ "$kernel_version" != "$own_version" ] || stem=$1
    elif dpkg --compare-versions "$kernel_version" gt "$own_version" 2>/dev/null; then superseded=yes; fi
  done
  [ -n "$superseded" ]
}

# Prints NAME=VERSION for each package of the kernel $1 that autoremove lists. It fails if any package of that kernel is on hold.
unneeded_packages() {
  printf '%s\n' "$packages" | awk -v release="$1" -v stem="$stem" -v unneeded=" $unneeded " '
    function ends_in(end) { return index(name " ", "-" end " ") }
    { name = $1; sub(/:.*/, "", name); sub(/-(signed|unsigned|dbg|common|common-rt|common-rpi)$/, "", name) }
    name !~ /^(linux|proxmox|pve)-|-(modules|kernel)-/ || !(ends_in(release) || ends_in(stem)) { next }
    $3 == "hold" { exit 1 }
    index(unneeded, " " $1 " ") { print $1 "=" $2 }'
}

mount_of() { df -Pk "$1" | awk 'NR == 2 { print $NF }'; }

# Reports how many KiB the kernel $1, whose packages are in $members, takes on each filesystem. The packages' sizes include the image
# but not the initramfs, so the figure for /usr is a little low.
report_room() {
  in_boot=$(root find /boot/ -maxdepth 1 \( -name "vmlinu?-$1" -o -name "initrd.img-$1" -o -name "System.map-$1" \) -printf '%k\n' |
    awk '{ sum += $1 } END { print sum + 0 }')
  in_all=$(dpkg-query -W -f '${Installed-Size}\n' $(names $members) | awk '{ sum += $1 } END { print sum + 0 }')
  say kernel-room "$1" "$(mount_of /boot/)" "$in_boot"
  [ "$in_all" -le "$in_boot" ] || say kernel-room "$1" "$(mount_of /usr/)" $((in_all - in_boot))
}

# Reports the old kernels, and collects their packages in $old. apt's config can switch off its protection of the running and the
# newest kernel, so this doesn't rely on that protection.
find_old() {
  old=''
  # From Linux 7.2 on, Debian's packages have the image beside the modules, and a script copies it to /boot.
  images=$(dpkg-query -S '/boot/vmlinu?-*' '*/lib/modules/*/vmlinu?*' 2>/dev/null |
    sed -n 's|^\([^ ,]*\): .*/vmlinu.-|\1/|p; s|^\([^ ,]*\): .*/lib/modules/\([^/]*\)/vmlinu[^/]*$|\1/\2|p' | sort -t / -k 2 -u)
  [ -n "$images" ] || return 0
  trial=$(pretend autoremove) || stop simulation "$(complaint "$trial")"
  unneeded=$(touched "$trial" | in_a_line)
  for image in $images; do
    release=${image#*/}
    [ "$release" != "$(uname -r)" ] || continue
    is_superseded "$release" || continue
    members=$(unneeded_packages "$release") || continue
    among "${image%%/*}" "$(names $members | in_a_line)" || continue
    purges_only $members || continue
    for member in $members; do
      say kernel "$release/$member"
      old="$old $member"
    done
    report_room "$release"
  done
}

# Prints the approved packages that are installed, in whatever version.
remaining() {
  installed=$(printf '%s\n' "$packages" | awk '{ printf "%s ", $1 }')
  for member in $approved; do
    if among "${member%%=*}" "$installed"; then printf '%s ' "$member"; fi
  done
}

require_still_old() {
  for member in $due; do
    among "$member" "$old" || stop kernel-needed "${member%%=*}"
  done
  purges_only $due || stop differs $(names $due)
}

# After a failure, apt marks a half removed package as wanted again. alsbot would then advise people to reinstall an old kernel.
mark_half_removed() {
  for name in $(printf '%s\n' "$packages" | awk '$4 == "half-installed" { print $1 }'); do
    if among "$name" "$(names $due | in_a_line)"; then echo "$name purge" | root dpkg --set-selections; fi
  done
}

purge_due() {
  root env LC_ALL=C LANGUAGE= DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none APT_LISTBUGS_FRONTEND=none \
    NEEDRESTART_SUSPEND=1 "ALSBOT_APPROVED=$due" ALSBOT_CHANGE=purge "ALSBOT_HOOK=$hook_program" \
    apt-get $offline -o DPkg::Lock::Timeout=60 -o "DPkg::Pre-Install-Pkgs::=$hook" -o DPkg::Tools::Options::alsbot_hook::Version=2 \
    $purge $(names $due) 2>&1
  status=$?
  echo
  list_packages
  stayed=$(remaining)
  names $due $stayed | sort | uniq -u | each changed
  mark_half_removed
  if is_unfinished; then stop $left; fi
  [ $status = 0 ] || stop install
  [ -z "$stayed" ] || stop kernel-stays $(names $stayed)
}

say architecture "$native"
list_packages
find_old
due=$(remaining)
if [ -z "$due" ]; then :
elif [ "$mode" = purge ]; then require_still_old; purge_due
# While another program is changing the packages, only the check in the node's turn can be trusted.
elif find_lock_holder; [ -z "$holder" ]; then require_still_old
fi
say end
