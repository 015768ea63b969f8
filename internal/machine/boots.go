package machine

import (
	"slices"
	"strings"

	"alsbot/internal/machine/baseline"
)

// Boots finds the services that a host has lost in a reboot which wasn't alsbot's.
type Boots struct {
	// ID is the boot ID of the last look, and Listening has the services that had a port then.
	ID        string   `json:"id,omitempty"`
	Listening []string `json:"listening,omitempty"`
	// Missing has the services that had a port before a reboot, and haven't run since.
	Missing []string `json:"missing,omitempty"`
}

// Subjects returns the units that the next glance has to read even if they are inactive, to see whether they are gone.
func (b Boots) Subjects() []string {
	subjects := slices.Clone(b.Missing)
	for _, name := range b.Listening {
		if strings.Contains(name, "@") {
			subjects = append(subjects, name)
		}
	}

	return subjects
}

// after returns what is known after a look at all services. A service that has failed isn't missing, because that is a problem itself.
func (b Boots) after(seen baseline.Services) Boots {
	if seen.Boot != "" {
		if b.ID != "" && b.ID != seen.Boot {
			b.Missing = slices.Concat(b.Missing, without(b.Listening, b.Missing))
		}
		b.ID, b.Listening = seen.Boot, seen.Listening[:min(len(seen.Listening), maxLasting)]
	}
	b.Missing = without(b.Missing, slices.Concat(seen.Running, seen.Failed, seen.Gone))
	return b
}

// without returns the names that aren't among some others, or nil.
func without(names, others []string) (rest []string) {
	for _, name := range names {
		if !slices.Contains(others, name) {
			rest = append(rest, name)
		}
	}
	return rest
}
