package osupdates

import (
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

var stepStamp = model.StepID{Key: "os-stamp", Label: "check that no package has changed"}

// StampProbe returns a probe whose output changes whenever a host reboots, or dpkg changes anything there.
func StampProbe(host string) model.Step { return stepStamp.Probe(host, apt.StampCommand()).Tolerated() }

// HoldsWithStamp reports whether a probe of a run's verification may run early, soon after its host's turn. Its result then holds for a
// few minutes, unless the output of StampProbe changes on that host.
func HoldsWithStamp(s model.Step) bool { return s.Key == stepAfter.Key || s.Key == stepModules.Key }

// IsSettled reports whether the result of a final check can be kept, although the check ran early, right after its host was patched.
// The check must have succeeded, and found no service that runs replaced files or is down. A restart could change those unnoticed,
// because alsbot only watches for reboots and changes by dpkg afterwards.
func IsSettled(res model.Result) bool {
	switch res.Key {
	case stepAfter.Key:
		old := apt.Read(res).OldCode
		return res.OK() && len(old.Stale) == 0 && len(old.Down) == 0
	case stepModules.Key:
		return res.OK() && len(apt.ReadSearch(res).Hits) == 0
	}
	return res.OK()
}
