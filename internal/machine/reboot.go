package machine

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// RebootNeed is what a machine answered about its need for a reboot.
type RebootNeed struct {
	// If neither is true, the need is unknown.
	Needed, NotNeeded bool
	// Reason contains the packages that need the reboot, or one entry such as "kernel 6.1.0-18-amd64". It may be empty.
	Reason []string
	BootID string // BootID is "" if it wasn't read.
	// Blockers is as in Item. Most readings don't check for blockers, so an empty list changes nothing.
	Blockers []string
	// Rebooted is true if the run that made the reading just rebooted the machine.
	Rebooted bool
	// Repeated is true if that run rebooted the machine for this very reason.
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
	Undecided Need = "unknown" // The machine couldn't determine its need.
)

// RebootReading is what a machine last answered about a reboot. The fields without a comment are those of Item.
type RebootReading struct {
	// At is when the reading began. The machine's processes are read together with it.
	At   time.Time `json:"at,omitzero"`
	Need Need      `json:"need,omitempty"`
	// Reason stays after a reboot until the next reading, which then shows whether the reboot helped.
	Reason []string `json:"reason,omitempty"`

	Since    time.Time `json:"since,omitzero"`
	BootID   string    `json:"boot_id,omitempty"`
	Futile   bool      `json:"futile,omitempty"`
	Blockers []string  `json:"blockers,omitempty"`
	Run      string    `json:"run,omitempty"`
	Command  string    `json:"command,omitempty"`
	Pending  bool      `json:"owed,omitempty"`
}

// item returns the open item about the needed reboot.
func (r RebootReading) item() Item {
	return Item{Kind: NeedsReboot, Since: r.Since, Subjects: r.Reason, BootID: r.BootID, Futile: r.Futile, Blockers: r.Blockers,
		Run: r.Run, Command: r.Command, Pending: r.Pending}
}

// SeeReboot records what a reading, which began at the time at, says about the need for a reboot.
func (s *State) SeeReboot(seen RebootNeed, at time.Time) { s.Reboot = s.Reboot.after(seen, at) }

// after returns what is known about a machine's need for a reboot after its new answer (seen), from a check that began at the time at.
// A new boot ID drops what was known before. The need is marked as futile if a reboot didn't remove its reason, so that alsbot doesn't
// reboot again for it.
func (r RebootReading) after(seen RebootNeed, at time.Time) RebootReading {
	if seen.NotNeeded {
		return RebootReading{At: at}
	}

	areBootsKnown := r.BootID != "" && seen.BootID != ""
	newBoot := areBootsKnown && r.BootID != seen.BootID
	next := r
	if newBoot {
		next = RebootReading{}
	}

	next.At = at
	// The machine couldn't determine its need, so an earlier answer stays.
	if !seen.Needed {
		next.Need = cmp.Or(next.Need, Undecided)
		return next
	}

	// After a reboot that alsbot didn't order, only a kernel counts as the same reason, because its name contains its version.
	// The same packages may need another reboot after their next update.
	bootMissedKernel := newBoot && IsKernel(seen.Reason)
	hadReboot := r.Futile || seen.Rebooted || bootMissedKernel
	rebootDidNotHelp := hadReboot && slices.Equal(r.Reason, seen.Reason)
	next.Futile = seen.Repeated || rebootDidNotHelp
	// Pending means that a run still owes this reboot. It owes none that wouldn't help.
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

// LeaveReboot records that a run left the machine in need of a reboot, as the item due says. The reason from the last reading stays,
// unless a reboot already failed to remove it.
func (s *State) LeaveReboot(due Item) {
	before := s.Reboot
	s.Reboot = RebootReading{At: cmp.Or(before.At, due.Since), Need: Needed, Since: cmp.Or(before.Since, due.Since), BootID: due.BootID,
		Run: due.Run, Command: due.Command, Pending: due.Pending}
	if before.Need == Needed && !before.Futile {
		s.Reboot.Reason = before.Reason
	}
}
