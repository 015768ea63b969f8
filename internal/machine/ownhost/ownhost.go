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

// SystemdBootID returns the boot ID that alsbot's unit has passed on, or "". In a container, that is the ID which logins see.
// The unit's ProtectKernelTunables hides it from alsbot, so BootID is then that of the machine around the container.
func SystemdBootID() string {
	id := os.Getenv("SYSTEMD_BOOT_ID")
	if len(id) != 32 {
		return ""
	}
	return strings.Join([]string{id[:8], id[8:12], id[12:16], id[16:20], id[20:]}, "-")
}

// Has reports whether a reboot of the machine with a boot ID would end alsbot.
func Has(id string) bool { return id != "" && (id == BootID() || id == SystemdBootID()) }
