package turn

import "slices"

// HostChanges says how the config's hosts changed since the first plan of a run that was planned for later. None of these hosts gets
// a turn.
type HostChanges struct {
	Retired []string `json:"retired,omitempty"`
	Added   []string `json:"added,omitempty"`
	// Replaced contains the hosts with another address or host key. Each may be another machine than the one that was approved.
	Replaced []string `json:"replaced,omitempty"`
	// Muted contains the muted hosts that don't answer. A scheduled run skips them, as it would with --skip. They aren't among All.
	Muted []string `json:"muted,omitempty"`
}

// All returns the hosts that were retired, added or replaced.
func (c HostChanges) All() []string { return slices.Concat(c.Retired, c.Added, c.Replaced) }

// Has reports whether a host was retired, added or replaced.
func (c HostChanges) Has(host string) bool {
	return slices.Contains(c.Retired, host) || slices.Contains(c.Added, host) || slices.Contains(c.Replaced, host)
}
