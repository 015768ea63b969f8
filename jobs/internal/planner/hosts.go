package planner

import (
	"os"
	"strings"
	"sync"

	"alsbot/als"
	"alsbot/config"
)

// rollOf converts the roll of a cluster in the config to the type of package als.
func rollOf(c config.Cluster) als.Roll {
	tasks := func(steps []config.Step) (out []als.Task) {
		for _, s := range steps {
			out = append(out, task(s, c.SecretOf(s)))
		}
		return out
	}
	return als.Roll{Drain: tasks(c.Roll.Drain), Healthy: tasks(c.Roll.Healthy), Undrain: tasks(c.Roll.Undrain), Pause: c.Roll.Pause}
}

// ownBootID returns the boot ID of the alsbot host, or "" on a system that has none.
var ownBootID = sync.OnceValue(func() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // Only Linux has the file, and only Linux can be a node.
	return strings.TrimSpace(string(id))
})
