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

# Prints the version of the package from which the running kernel was built. Only Debian's kernels know it.
running_build() { uname -v | sed -n 's/.* Debian \([0-9][^ ]*\) .*/\1/p'; }

# Prints the version of the package of the running kernel $1, if that is a newer build with the same name. Only Debian does that.
newer_build() {
  built=$(running_build)
  [ -n "$built" ] || return 0
  for build in $(dpkg-query -W -f '${Version}\n' "linux-image-$1" "linux-image-$1-unsigned" 2>/dev/null); do
    if dpkg --compare-versions "$build" gt "$built"; then echo "$build"; return; fi
  done
}

# Prints "yes kernel NAME" if a newer kernel of the running flavour is installed, "no" if none is, and "unknown" if /boot can't be
# read. It prints nothing if /boot has no kernel to compare.
kernel_need() {
  [ -e /boot/ ] || return 0
  images=$(ls /boot/ 2>/dev/null) || images=$(root ls /boot/ 2>/dev/null) || { echo unknown; return; }
  running=$(uname -r)
  split_kernel "$running"
  running_flavour=$flavour newest_version=$kernel_version newest=$running compared=''
  for kernel in $(printf '%s\n' "$images" | sed -n 's/^vmlinu[xz]-//p'); do
    split_kernel "$kernel"
    [ "$flavour" = "$running_flavour" ] || continue
    compared=yes
    if dpkg --compare-versions "$kernel_version" gt "$newest_version" 2>/dev/null; then newest_version=$kernel_version newest=$kernel; fi
  done
  [ -n "$compared" ] || return 0
  [ "$newest" != "$running" ] || newest=$(echo $running $(newer_build "$running"))
  if [ "$newest" = "$running" ]; then echo no; else echo yes kernel "$newest"; fi
}

in_container() { [ -e /run/systemd/container ] || [ -e /.dockerenv ] || [ -e /run/.containerenv ]; }

# Succeeds if the node is neither a container nor a virtual machine.
is_hardware() {
  if in_container; then return 1; fi
  if command -v systemd-detect-virt >/dev/null; then ! systemd-detect-virt -q; else ! grep -qw hypervisor /proc/cpuinfo; fi
}

# Prints the packages of microcode that were installed since the boot. A processor loads it only at a boot, and Debian's packages
# don't ask for one. dpkg writes a package's list of files at each installation, and a removed package has no md5sums.
new_microcode() {
  for microcode in amd64-microcode intel-microcode; do
    [ -e "/var/lib/dpkg/info/$microcode.md5sums" ] && is_hardware || continue
    if [ "$(stat -c %Y "/var/lib/dpkg/info/$microcode.list")" -gt "$(sed -n 's/^btime //p' /proc/stat)" ]; then echo $microcode; fi
  done
}

# Prints whether the node needs a reboot: yes, no or unknown, and the reason. $1 is the answer of old_code. Without a kernel to
# compare, a missing reboot-required proves something only if a hook exists that would write it.
reboot_need() {
  if [ -e /var/run/reboot-required ]; then
    echo yes packages $(sort -u /var/run/reboot-required.pkgs 2>/dev/null | head -n 20)
    return
  fi
  unsafe=$(of_class reboot "$1")
  if [ -n "$unsafe" ]; then
    echo yes services $unsafe
    return
  fi
  # A container runs the kernel of its host, whatever its own /boot has.
  if in_container; then answer=no; else answer=$(kernel_need); fi
  unloaded=$(new_microcode)
  if [ -n "$unloaded" ] && [ "${answer%% *}" != yes ]; then answer=$(echo yes packages $unloaded); fi
  if [ -z "$answer" ] && { [ -e /etc/kernel/postinst.d/unattended-upgrades ] || [ -e /etc/kernel/postinst.d/update-notifier ]; }; then
    answer=no
  fi
  if [ "$answer" = no ] && [ -n "$(of_class unknown "$1")" ]; then answer=unknown; fi
  echo "${answer:-unknown}"
}
