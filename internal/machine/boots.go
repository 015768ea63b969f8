package machine

import (
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
)

// Boots finds the services that a host lost in a reboot which alsbot didn't order.
type Boots struct {
	// ID is the boot ID at the last observation, and Listening contains the services that listened on a port then.
	ID        string   `json:"id,omitempty"`
	Listening []string `json:"listening,omitempty"`
	// Missing contains the services that listened on a port before a reboot, and haven't run since.
	Missing []string `json:"missing,omitempty"`
}

// Subjects returns the systemd units that the next check of a host has to ask about even if they are inactive, to see whether they were
// removed. These are the services that didn't start after a reboot, and the listening instances of templates, such as app@1.service.
func (b Boots) Subjects() []string {
	subjects := slices.Clone(b.Missing)
	for _, name := range b.Listening {
		if strings.Contains(name, "@") {
			subjects = append(subjects, name)
		}
	}

	return subjects
}

// after returns what is known after an observation of all services. After a reboot, each service that listened on a port counts as
// missing until it runs or is removed. A failed service isn't missing, because the failure is reported by itself.
func (b Boots) after(seen baseline.Services) Boots {
	// Boot is the host's boot ID, or "" if it wasn't read.
	if seen.Boot != "" {
		hasRebooted := b.ID != "" && b.ID != seen.Boot
		if hasRebooted {
			b.Missing = slices.Concat(b.Missing, without(b.Listening, b.Missing))
		}
		b.ID = seen.Boot
		b.Listening = seen.Listening[:min(len(seen.Listening), maxLasting)]
	}

	b.Missing = without(b.Missing, slices.Concat(seen.Running, seen.Failed, seen.Gone))
	return b
}

// without returns the names that aren't among others, or nil.
func without(names, others []string) (rest []string) {
	for _, name := range names {
		if !slices.Contains(others, name) {
			rest = append(rest, name)
		}
	}
	return rest
}
