// Package ownhost recognizes the machine on which alsbot runs by its boot ID. alsbot reboots it only with os.reboot_self.
package ownhost

import (
	"os"
	"strings"
	"sync"
)

// BootID returns the boot ID that alsbot's own process sees, or "" on a system that has none.
var BootID = sync.OnceValue(func() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // Only Linux has the file, and only Linux can be a node.
	return strings.TrimSpace(string(id))
})

// SystemdBootID returns the boot ID that alsbot's systemd unit passed on, or "". In a container, that is the ID which logins see.
// The unit's ProtectKernelTunables hides that ID from alsbot, so BootID is then the ID of the machine around the container.
func SystemdBootID() string {
	// systemd writes the ID as 32 hex digits, and the kernel as a UUID with dashes.
	const hexDigits = 32
	id := os.Getenv("SYSTEMD_BOOT_ID")
	if len(id) != hexDigits {
		return ""
	}
	return strings.Join([]string{id[:8], id[8:12], id[12:16], id[16:20], id[20:]}, "-")
}

// Has reports whether id is the boot ID of the machine on which alsbot runs, so that a reboot of that machine would end alsbot.
func Has(id string) bool {
	if id == "" {
		return false
	}
	return id == BootID() || id == SystemdBootID()
}
