# Prints whether the node needs a reboot: yes, no or unknown, and the reason. A missing reboot-required proves something only if a
# hook exists that would write it. Kernels are compared only within the flavour that is running.
reboot_need() {
  if [ -e /var/run/reboot-required ]; then
    echo yes packages $(sort -u /var/run/reboot-required.pkgs 2>/dev/null | head -n 20)
    return
  fi
  flavour() { printf '%s\n' "$1" | sed 's/^[0-9][^-]*\(-[0-9][0-9.]*\)*//'; }
  running=$(uname -r) compared=''
  for kernel in $(ls /boot/ 2>/dev/null | sed -n 's/^vmlinuz-//p'); do
    [ "$(flavour "$kernel")" = "$(flavour "$running")" ] || continue
    if dpkg --compare-versions "$kernel" gt "$running" 2>/dev/null; then
      echo yes kernel "$kernel"
      return
    fi
    compared=yes
  done
  if [ -n "$compared" ] || [ -e /etc/kernel/postinst.d/unattended-upgrades ] || [ -e /etc/kernel/postinst.d/update-notifier ]; then
    echo no
  else
    echo unknown
  fi
}
