package storage

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/state"
	"alsbot/internal/planning/judge"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file checks that the data fits into the target directory, and that all of it arrived. The data is measured before and after the
// move, while the roles are stopped.

// measure is how much data a directory holds.
type measure struct {
	known   bool // known is true if the directory exists and was measured.
	partly  bool // partly is true if some files couldn't be read, so that bytes is a minimum.
	entries int  // entries counts the direct children of the directory.
	files   int  // files counts the regular files at any depth. It is 0 if unknown.
	bytes   int64
	length  int64  // length is the sum of the files' lengths, which no filesystem changes. It is 0 if unknown.
	real    string // real is the path with its links resolved.
	device  string
}

// readMeasure parses the result of a step from dataStep: how much data the step found in its directory.
func readMeasure(rs model.Results, step model.StepID) measure {
	res, _ := rs.Of(step, "")
	values := model.KeyValues(res.Output)

	entries, entriesErr := strconv.Atoi(values["entries"])
	bytes, bytesErr := strconv.ParseInt(values["bytes"], 10, 64)

	// These two may be unknown, and then are 0.
	files, _ := strconv.Atoi(values["files"])
	length, _ := strconv.ParseInt(values["length"], 10, 64)

	return measure{
		known:   res.OK() && entriesErr == nil && bytesErr == nil,
		partly:  values["partly"] == "yes",
		entries: entries,
		files:   files,
		bytes:   bytes,
		length:  length,
		real:    values["real"],
		device:  values["device"],
	}
}

func (m measure) String() string {
	switch {
	case !m.known:
		return "couldn't be measured"
	case m.partly:
		return entriesWords(m.entries) + ", at least " + prose.Size(m.bytes)
	}
	return entriesWords(m.entries) + ", " + prose.Size(m.bytes)
}

func entriesWords(n int) string {
	if n == 1 {
		return "1 entry"
	}
	return fmt.Sprintf("%d entries", n)
}

// freeSpaceFindings checks that the data, whose size is source, fits into the target directory dir and isn't moved into itself.
// target contains the key=value lines that place_probe.sh printed about dir.
func freeSpaceFindings(target map[string]string, source measure, dir, dataKind string) []model.Finding {
	free, err := strconv.ParseInt(target["free"], 10, 64)
	isInsideSource := source.real != "" && strings.HasPrefix(target["real"]+"/", source.real+"/")
	isSameFilesystem := source.device != "" && source.device == target["device"]

	switch {
	case !source.known:
		return []model.Finding{{Level: model.Warn,
			Text: "alsbot couldn't find or measure the " + dataKind + ", so it can't tell whether they fit",
			Fix:  model.Advise("Check with %s that they are smaller than the free space at %s.", model.Typed("du"), dir)}}
	case isInsideSource:
		return []model.Finding{{Level: model.Stop,
			Text: fmt.Sprintf("%s is in %s, where the %s are now: a directory can't move into itself",
				dir, printed.QuotedName(source.real, 200), dataKind),
			Fix: model.Advise("Choose a directory elsewhere.").NeedingOtherWords()}}
	case isSameFilesystem: // Nothing is copied.
		return nil
	case err != nil:
		return []model.Finding{{Level: model.Warn, Key: "unseen-free-space", Text: "the free space at " + dir + " couldn't be read",
			Fix: model.Advise("Check with %s on the node.", model.Typed("df"))}}
	case source.bytes > free:
		return []model.Finding{{Level: model.Stop, Key: "free-space", Volatile: true,
			Text: fmt.Sprintf("the %s take up %s, but %s has only %s free", dataKind,
				prose.Size(source.bytes), dir, prose.Size(free)), Fix: model.Advise("Choose a bigger filesystem.")}}
	case source.partly:
		return []model.Finding{{Level: model.Warn, Key: "partly-measured",
			Text: fmt.Sprintf("not all of the %s can be read: they take up at least %s, and %s has %s free", dataKind,
				prose.Size(source.bytes), dir,
				prose.Size(free)), Fix: model.Advise("Check with %s that they fit.", model.Typed("sudo du"))}}
	case source.bytes > free/10*9: // The data takes more than 90 % of the free space.
		return []model.Finding{{Level: model.Warn, Key: "free-space", Volatile: true,
			Text: fmt.Sprintf("space is tight: the %s take up %s, and %s has %s free", dataKind, prose.Size(source.bytes), dir,
				prose.Size(free))}}
	}

	return nil
}

var findTheData = model.Advise("Find the data on the node before you try again.")

// desiredAfterRelocate returns the conditions that, after a move of data, the target is still the directory and the device that the plan
// checked. A filesystem that is no longer mounted would leave an empty directory on another device. Unknown values are "", and are left
// out.
func desiredAfterRelocate(realPath, device string) (desired []state.Desired) {
	if realPath != "" {
		desired = append(desired, state.Desired{Subject: state.Subject{Kind: factPlace}, Value: printed.QuotedName(realPath, 200)})
	}
	if device != "" {
		desired = append(desired, state.Desired{Subject: state.Subject{Kind: factDevice}, Value: printed.QuotedName(device, 200)})
	}
	return desired
}

const (
	factPlace  = "the new place"
	factDevice = "the filesystem of the new place"
	linksThere = "a link to the new one"
)

// relocateWording returns what the verdict on `relocate` needs: its texts, the measurements of the old and the new directory, and further
// conditions for success. All data must have arrived, and the old directory must link to the new one. The plan can't contain those
// conditions, because the amount of data is known only once the roles have stopped.
func relocateWording(_ model.Request, _ model.Cluster, _ model.Plan, rs model.Results, _ state.State) judge.Wording {
	// before and after were measured while the roles were stopped. newDir and oldDir were measured at the end of the run.
	before, after := readMeasure(rs, stepBefore), readMeasure(rs, stepAfter)
	newDir, oldDir := readMeasure(rs, probePlaceAfter), readMeasure(rs, probeDataAfter)
	if !after.known {
		after = newDir
	}

	facts := state.State{}
	facts[state.Subject{Kind: factPlace}] = after.fact(printed.QuotedName(after.real, 200))

	// The device must be the same in both measurements of the new directory.
	devices := []string{printed.QuotedName(cmp.Or(after.device, newDir.device), 200), printed.QuotedName(newDir.device, 200)}
	facts[state.Subject{Kind: factDevice}] = newDir.fact(strings.Join(prose.Unique(devices), ", then "))

	// The old directory should link to the new one. If it was only emptied, the run is unconfirmed instead of failed.
	wasEmptied := oldDir.entries == 0 && before.entries > 0
	link := state.Desired{Subject: state.Subject{Kind: judge.SubjectOldPlace}, Value: linksThere, MissIsUnconfirmed: wasEmptied}
	switch {
	case !newDir.known:
		// Without the new directory, it is unknown whether the old one links to it.
		facts[link.Subject] = newDir.fact("")
	case oldDir.known && oldDir.real == newDir.real:
		facts[link.Subject] = state.Fact{Value: linksThere}
	default:
		facts[link.Subject] = oldDir.fact(oldDir.String())
	}

	desired := append(desiredAtDestination(before, after, facts), link)
	return judge.Wording{Done: "The data has moved", Again: findTheData, Facts: facts, Desired: desired}
}

// desiredAtDestination returns the conditions for a complete move of data: the new directory holds at least as many entries, files and
// bytes as the old one held. before and after are the measurements of the old and the new one. The amounts go into facts.
func desiredAtDestination(before, after measure, facts state.State) (desired []state.Desired) {
	requireAtLeast := func(unit string, minimum, actual int64) {
		subject := state.Subject{Kind: unit, Name: judge.SubjectArrived}
		facts[subject] = after.fact(fmt.Sprintf("%d %s", actual, unit))
		desired = append(desired, state.Desired{Subject: subject, Relation: state.AtLeast, Value: fmt.Sprintf("%d %s", minimum, unit)})
	}

	requireAtLeast("entries", int64(before.entries), int64(after.entries))
	// Missing entries explain the failure. Don't report the missing files and bytes as well.
	if after.known && after.entries < before.entries {
		return desired
	}

	isComparable := before.known && !before.partly && !after.partly
	// If some files couldn't be read, the result is a condition that stays unknown, so that the move isn't confirmed.
	if !isComparable {
		facts[state.Subject{Kind: judge.SubjectArrived}] = state.Fact{Unread: "alsbot couldn't measure everything"}
		return append(desired, state.Desired{Subject: state.Subject{Kind: judge.SubjectArrived}, Value: "all"})
	}

	requireAtLeast("files", int64(before.files), int64(after.files))
	requireAtLeast("bytes", before.length, after.length)

	// The same files take more or less space on another filesystem, so allow 5 % less, and at least 1 MiB less.
	tolerance := max(before.bytes/20, 1<<20)
	requireAtLeast("bytes on the disk", max(0, before.bytes-tolerance), after.bytes)
	return desired
}

// fact returns the value as a fact, or an unknown fact if the directory couldn't be measured or the value is empty.
func (m measure) fact(value string) state.Fact {
	if !m.known || value == "" {
		return state.Fact{Unread: "it couldn't be measured"}
	}
	return state.Fact{Value: value}
}
