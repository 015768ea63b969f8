// Package systemd tests the alsbot program against hosts that boot Debian's systemd, dbus, logind, sshd and nginx.
package systemd

// suite is Debian 12, whose root scripts/setup builds.
const suite = "bookworm"
