package machine

import (
	"slices"
	"strings"
	"time"
)

// This file changes a record by what a reading has found.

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
}

// SeeReboot records what a reading that began at a time says about the need for a reboot.
func (r *Record) SeeReboot(seen RebootNeed, at time.Time) {
	item, open := r.Find(NeedsReboot)
	if open && item.Since.After(at) {
		return
	}
	newBoot := item.BootID != "" && seen.BootID != "" && item.BootID != seen.BootID
	sameReason := open && slices.Equal(item.Subjects, seen.Reason)
	if seen.NotNeeded || newBoot {
		r.Close(NeedsReboot)
		item.Run = ""
		item.Command = ""
		item.Owed = false
		item.Blockers = nil
	}
	if !seen.Needed {
		return
	}
	// The same packages may need another reboot after their next update. A kernel has its version in its name.
	sameKernel := sameReason && IsKernel(seen.Reason)
	item.Futile = seen.Rebooted || newBoot && sameKernel || item.Futile && sameReason
	item.Owed = item.Owed && !item.Futile
	if len(seen.Blockers) > 0 {
		item.Blockers = seen.Blockers
	}
	item.Kind = NeedsReboot
	item.Since = at
	item.Subjects = seen.Reason
	item.BootID = seen.BootID
	r.Open(item)
}

// IsKernel reports whether the reason for a reboot is a kernel that is installed and doesn't run.
func IsKernel(reason []string) bool {
	return len(reason) == 1 && strings.HasPrefix(reason[0], "kernel ")
}

// SeeUpdates records which security updates a reading that began at a time has found waiting.
func (r *Record) SeeUpdates(packages []string, at time.Time) {
	switch item, open := r.Find(Updates); {
	case open && item.Since.After(at):
	case len(packages) == 0:
		r.Close(Updates)
	default:
		r.Open(Item{Kind: Updates, Since: at, Subjects: packages})
	}
}

// Remedy is what ends old code that alsbot doesn't restart.
type Remedy string

// The remedies for old code.
const (
	ByReboot Remedy = "reboot" // The machine needs a reboot for some of it.
	ByPerson Remedy = "person" // alsbot only reports all of it.
)

// Processes is what a reading has seen of a machine's processes.
type Processes struct {
	Old     []string // Old has the services and processes that run old code.
	Remedy  Remedy
	Partial bool // Partial is true if some processes couldn't be read.
}

// SeeProcesses records which services a reading that began at a time has found on old code. It leaves the items of ALS roles alone.
func (r *Record) SeeProcesses(seen Processes, at time.Time) {
	switch {
	case slices.ContainsFunc(r.Items, func(item Item) bool { return item.IsOldService() && item.Since.After(at) }):
	case len(seen.Old) > 0:
		r.Open(Item{Kind: OldCode, Since: at, Subjects: seen.Old, Remedy: seen.Remedy})
	case !seen.Partial:
		r.CloseIf(Item.IsOldService)
	}
}

// IsOldService reports whether an item is about old code in the services of the operating system, and not in ALS roles.
func (item Item) IsOldService() bool { return item.Kind == OldCode && item.ALS == nil }
