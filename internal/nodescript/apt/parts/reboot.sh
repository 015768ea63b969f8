# Splits the name of a kernel into $kernel_version and $flavour, as 6.1.0-0.deb11.21 and -cloud-amd64, or 6.1.0-rpi7 and -rpi-v8.
split_kernel() {
  kernel_version=${1%%-*}
  flavour=${1#"$kernel_version"}
  case $flavour in -[0-9]* | -rpi[0-9]*)
    abi=${flavour#-}
    abi=-${abi%%-*}
    kernel_version=$kernel_version$abi
    flavour=${flavour#"$abi"} ;;
  esac
}

# Sets $built to the version of the package from which the running kernel was built. Only Debian's kernels know it.
find_running_build() {
  built=$(uname -v)
  case $built in *' Debian '[0-9]*' '*) built=${built##* Debian }; built=${built%% *} ;; *) built='' ;; esac
}

# Succeeds if the package of the running kernel $1 is a newer build with the same name, and sets $build. Only Debian does that.
has_newer_build() {
  find_running_build
  [ -n "$built" ] || return
  for build in $(dpkg-query -W -f '${Version}\n' "linux-image-$1" "linux-image-$1-unsigned" 2>/dev/null); do
    if [ "$build" != "$built" ] && dpkg --compare-versions "$build" gt "$built"; then return 0; fi
  done
  return 1
}

# Sets $need to "yes kernel NAME" if a newer kernel of the running flavour is installed, to "no" if none is, and to "unknown" if /boot
# can't be read. It is empty if /boot has no kernel to compare.
find_kernel_need() {
  need=''
  [ -e /boot/ ] || return 0
  if [ -r /boot/ ]; then find_files /boot/ 'vmlinu[xz]-*'; else files=$(root ls /boot/ 2>/dev/null) || { need=unknown; return; }; fi
  case $files in *vmlinu[xz]-*) ;; *) return 0 ;; esac
  running=$(uname -r)
  split_kernel "$running"
  running_flavour=$flavour newest_version=$kernel_version newest=$running
  for image in $files; do
    case $image in vmlinu[xz]-*) split_kernel "${image#*-}" ;; *) continue ;; esac
    [ "$flavour" = "$running_flavour" ] || continue
    need=no
    [ "$kernel_version" != "$newest_version" ] || continue
    if dpkg --compare-versions "$kernel_version" gt "$newest_version" 2>/dev/null; then
      newest_version=$kernel_version newest=${image#*-}
    fi
  done
  if [ "$newest" != "$running" ]; then need="yes kernel $newest"
  elif [ -n "$need" ] && has_newer_build "$running"; then need="yes kernel $running $build"; fi
}

in_container() { [ -e /run/systemd/container ] || [ -e /.dockerenv ] || [ -e /run/.containerenv ]; }

# Succeeds if the node is neither a container nor a virtual machine.
is_hardware() {
  if in_container; then return 1; fi
  if command -v systemd-detect-virt >/dev/null; then ! systemd-detect-virt -q; else ! grep -qw hypervisor /proc/cpuinfo; fi
}

# Sets $unloaded to the packages of microcode that were installed since the boot. A processor loads it only at a boot, and Debian's
# packages don't ask for one. dpkg writes a package's list of files at each installation, and a removed package has no md5sums.
find_new_microcode() {
  unloaded=''
  for microcode in amd64-microcode intel-microcode; do
    [ -e "/var/lib/dpkg/info/$microcode.md5sums" ] && is_hardware || continue
    [ "$(stat -c %Y "/var/lib/dpkg/info/$microcode.list")" -gt "$(sed -n 's/^btime //p' /proc/stat)" ] || continue
    unloaded="$unloaded $microcode"
  done
}

# Follows find_old_code, and sets $need to whether the node needs a reboot: yes, no or unknown, and the reason. Without a kernel to
# compare, a missing reboot-required proves something only if a hook exists that would write it.
find_reboot_need() {
  if [ -e /var/run/reboot-required ]; then
    need=$(echo yes packages $(sort -u /var/run/reboot-required.pkgs 2>/dev/null | head -n 20))
    return
  fi
  if has_line_with 'reboot ' "$old"; then
    need=$(echo yes services $(of_class reboot "$old"))
    return
  fi
  # A container runs the kernel of its host, whatever its own /boot has.
  if in_container; then need=no; else find_kernel_need; fi
  find_new_microcode
  if [ -n "$unloaded" ] && [ "${need%% *}" != yes ]; then need="yes packages$unloaded"; fi
  if [ -z "$need" ] && { [ -e /etc/kernel/postinst.d/unattended-upgrades ] || [ -e /etc/kernel/postinst.d/update-notifier ]; }; then
    need=no
  fi
  if [ -z "$need" ] || { [ "$need" = no ] && has_line_with 'unknown ' "$old"; }; then need=unknown; fi
}
