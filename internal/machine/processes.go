package machine

import (
	"cmp"
	"time"
)

// Remedy is what ends old code that alsbot doesn't restart.
type Remedy string

// The remedies for old code.
const (
	ByReboot Remedy = "reboot" // The machine needs a reboot for some of it.
	ByPerson Remedy = "person" // alsbot only reports all of it.
)

// Processes is what a reading found of a machine's processes.
type Processes struct {
	// OldModules contains the services that may still run the modules which the reading's run replaced.
	OldModules []string
	// ModuleSources contains the source packages of those modules, by service.
	ModuleSources map[string][]string
	Old           []string // Old contains the services and processes that run old code.
	Remedy        Remedy
	Partial       bool // Partial is true if some processes couldn't be read.
	// Lacks contains the versions with which a restart failed in the cluster, and that this machine doesn't have.
	Lacks []string `json:",omitempty"`
}

// ProcessReading contains the old code that a machine was last seen to run.
type ProcessReading struct {
	Since  time.Time `json:"since,omitzero"`
	Old    []string  `json:"old,omitempty"`
	Remedy Remedy    `json:"remedy,omitempty"`
	Lacks  []string  `json:"lacks,omitempty"`
	// Unknown says, as a clause, why Old may be incomplete.
	Unknown string `json:"unknown,omitempty"`
}

// SeeProcesses records which services still run replaced files (old code), as found by a check that began at the time at. unknown says
// why some processes couldn't be read, or is "". Such a partial check that finds no old code leaves the earlier list in the record.
func (s *State) SeeProcesses(seen Processes, unknown string, at time.Time) {
	switch {
	case len(seen.Old) > 0:
		s.Processes = ProcessReading{Since: cmp.Or(s.Processes.Since, at), Old: seen.Old, Remedy: seen.Remedy, Lacks: seen.Lacks}
	case !seen.Partial:
		s.Processes = ProcessReading{}
	}
	s.Processes.Unknown = unknown
}
