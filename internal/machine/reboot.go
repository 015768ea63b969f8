package machine

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// RebootNeed is what a machine has said about its need for a reboot.
type RebootNeed struct {
	// If neither is true, the machine couldn't tell.
	Needed, NotNeeded bool
	// Reason has the packages that need the reboot, or one entry such as "kernel 6.1.0-18-amd64". It may be empty.
	Reason []string
	BootID string // BootID is "" if it wasn't read.
	// Blockers is as in Item. Most readings don't look for any, so an empty list changes nothing.
	Blockers []string
	// Rebooted is true if the run that reads has just rebooted the machine.
	Rebooted bool
	// Repeated is true if that run has rebooted the machine for this very reason.
	Repeated bool
}

// IsKernel reports whether the reason for a reboot is a kernel that is installed and doesn't run.
func IsKernel(reason []string) bool {
	return len(reason) == 1 && strings.HasPrefix(reason[0], "kernel ")
}

// Need says whether a machine needs a reboot. The zero value means that it needs none, as far as alsbot knows.
type Need string

// The values of Need.
const (
	Needed    Need = "yes"
	Undecided Need = "unknown" // The machine couldn't tell.
)

// RebootReading is what a machine has said last about a reboot. The fields without a comment are those of Item.
type RebootReading struct {
	// At is when the reading began. The machine's processes are read together with it.
	At   time.Time `json:"at,omitzero"`
	Need Need      `json:"need,omitempty"`
	// Reason stays after a reboot until the next reading, which then shows whether the reboot has helped.
	Reason []string `json:"reason,omitempty"`

	Since    time.Time `json:"since,omitzero"`
	BootID   string    `json:"boot_id,omitempty"`
	Futile   bool      `json:"futile,omitempty"`
	Blockers []string  `json:"blockers,omitempty"`
	Run      string    `json:"run,omitempty"`
	Command  string    `json:"command,omitempty"`
	Pending  bool      `json:"owed,omitempty"`
}

func (r RebootReading) item() Item {
	return Item{Kind: NeedsReboot, Since: r.Since, Subjects: r.Reason, BootID: r.BootID, Futile: r.Futile, Blockers: r.Blockers,
		Run: r.Run, Command: r.Command, Pending: r.Pending}
}

// SeeReboot records what a reading that began at a time says about the need for a reboot.
func (s *State) SeeReboot(seen RebootNeed, at time.Time) { s.Reboot = s.Reboot.after(seen, at) }

func (r RebootReading) after(seen RebootNeed, at time.Time) RebootReading {
	if seen.NotNeeded {
		return RebootReading{At: at}
	}

	newBoot := r.BootID != "" && seen.BootID != "" && r.BootID != seen.BootID
	next := r
	if newBoot {
		next = RebootReading{}
	}

	next.At = at
	if !seen.Needed {
		next.Need = cmp.Or(next.Need, Undecided)
		return next
	}

	// The same packages may need another reboot after their next update. A kernel has its version in its name.
	hadReboot := r.Futile || seen.Rebooted || (newBoot && IsKernel(seen.Reason))
	next.Futile = seen.Repeated || (hadReboot && slices.Equal(r.Reason, seen.Reason))
	next.Pending = next.Pending && !next.Futile
	next.Need = Needed
	next.Since = cmp.Or(next.Since, at)
	next.Reason = seen.Reason
	next.BootID = seen.BootID
	if len(seen.Blockers) > 0 {
		next.Blockers = seen.Blockers
	}

	return next
}

// LeaveReboot records that a run has left the machine in need of a reboot. The reason of the last reading stays.
func (s *State) LeaveReboot(due Item) {
	was := s.Reboot
	s.Reboot = RebootReading{At: cmp.Or(was.At, due.Since), Need: Needed, Since: cmp.Or(was.Since, due.Since), BootID: due.BootID,
		Run: due.Run, Command: due.Command, Pending: due.Pending}
	if was.Need == Needed && !was.Futile {
		s.Reboot.Reason = was.Reason
	}
}
