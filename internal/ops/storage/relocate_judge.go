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

// This file checks that the data fits at the new place, and that all of it has arrived. The data is measured before and after the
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

// readMeasure returns what a step that dataStep has made found in its directory.
func readMeasure(rs model.Results, step model.StepID) measure {
	r, _ := rs.Of(step, "")
	seen := model.KeyValues(r.Output)
	entries, entriesErr := strconv.Atoi(seen["entries"])
	files, _ := strconv.Atoi(seen["files"])
	length, _ := strconv.ParseInt(seen["length"], 10, 64)
	bytes, bytesErr := strconv.ParseInt(seen["bytes"], 10, 64)
	return measure{known: r.OK() && entriesErr == nil && bytesErr == nil, partly: seen["partly"] == "yes", entries: entries, files: files,
		bytes: bytes, length: length, real: seen["real"], device: seen["device"]}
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

// freeSpaceFindings compares the size of what moves with what is free. Within one
// filesystem nothing is copied.
func freeSpaceFindings(seen map[string]string, source measure, path, what string) []model.Finding {
	free, err := strconv.ParseInt(seen["free"], 10, 64)
	switch {
	case !source.known:
		return []model.Finding{{Level: model.Warn,
			Text: "alsbot couldn't find or measure the " + what + ", so it can't tell whether they fit",
			Fix:  model.Advise("Check with %s that they are smaller than the free space at %s.", model.Typed("du"), path)}}
	case source.real != "" && strings.HasPrefix(seen["real"]+"/", source.real+"/"):
		return []model.Finding{{Level: model.Stop,
			Text: fmt.Sprintf("%s is in %s, where the %s are now: a directory can't move into itself",
				path, printed.QuotedName(source.real, 200), what),
			Fix: model.Advise("Choose a directory elsewhere.").NeedingOtherWords()}}
	case source.device == seen["device"] && source.device != "":
		return nil
	case err != nil:
		return []model.Finding{{Level: model.Warn, Key: "unseen-free-space", Text: "the free space at " + path + " couldn't be read",
			Fix: model.Advise("Check with %s on the node.", model.Typed("df"))}}
	case source.bytes > free:
		return []model.Finding{{Level: model.Stop, Key: "free-space", Volatile: true,
			Text: fmt.Sprintf("the %s take up %s, but %s has only %s free", what,
				prose.Size(source.bytes), path, prose.Size(free)), Fix: model.Advise("Choose a bigger filesystem.")}}
	case source.partly:
		return []model.Finding{{Level: model.Warn, Key: "partly-measured",
			Text: fmt.Sprintf("not all of the %s can be read: they take up at least %s, and %s has %s free", what, prose.Size(source.bytes), path,
				prose.Size(free)), Fix: model.Advise("Check with %s that they fit.", model.Typed("sudo du"))}}
	case source.bytes > free/10*9:
		return []model.Finding{{Level: model.Warn, Key: "free-space", Volatile: true,
			Text: fmt.Sprintf("space is tight: the %s take up %s, and %s has %s free", what, prose.Size(source.bytes), path, prose.Size(free))}}
	}

	return nil
}

var findTheData = model.Advise("Find the data on the node before you try again.")

// desiredAfterRelocate wants the new place to be the one that the plan checked: a filesystem that isn't mounted any more
// leaves an empty directory.
func desiredAfterRelocate(place, device string) (desired []state.Desired) {
	for _, w := range []state.Desired{{Subject: state.Subject{Kind: factPlace}, Value: place},
		{Subject: state.Subject{Kind: factDevice}, Value: device}} {
		if w.Value != "" {
			w.Value = printed.QuotedName(w.Value, 200)
			desired = append(desired, w)
		}
	}
	return desired
}

const (
	factPlace  = "the new place"
	factDevice = "the filesystem of the new place"
	linksThere = "a link to the new one"
)

// relocateWording adds what can be known only once the roles have stopped: how much there was to move.
func relocateWording(_ model.Request, _ model.Cluster, _ model.Plan, rs model.Results, _ state.State) judge.Wording {
	facts := state.State{}
	before, after := readMeasure(rs, stepBefore), readMeasure(rs, stepAfter)
	there, old := readMeasure(rs, probePlaceAfter), readMeasure(rs, probeDataAfter)
	if !after.known {
		after = there
	}

	facts[state.Subject{Kind: factPlace}] = after.fact(printed.QuotedName(after.real, 200))
	devices := []string{printed.QuotedName(cmp.Or(after.device, there.device), 200), printed.QuotedName(there.device, 200)}
	facts[state.Subject{Kind: factDevice}] = there.fact(strings.Join(prose.Unique(devices), ", then "))

	// The old place should link to the new one. If it was only emptied, the run is unconfirmed instead of failed.
	link := state.Desired{Subject: state.Subject{Kind: judge.SubjectOldPlace}, Value: linksThere, MissIsUnconfirmed: old.entries == 0 && before.entries > 0}
	facts[link.Subject] = old.fact(old.String())
	switch {
	case !there.known:
		facts[link.Subject] = there.fact("")
	case old.known && old.real == there.real:
		facts[link.Subject] = state.Fact{Value: linksThere}
	}

	desired := append(desiredAtDestination(before, after, facts), link)
	return judge.Wording{Done: "The data has moved", Again: findTheData, Facts: facts, Desired: desired}
}

// desiredAtDestination wants as much at the new place as there was before the move. It adds what is there to facts.
func desiredAtDestination(before, after measure, facts state.State) (desired []state.Desired) {
	want := func(unit string, was, is int64) {
		subject := state.Subject{Kind: unit, Name: judge.SubjectArrived}
		facts[subject] = after.fact(fmt.Sprintf("%d %s", is, unit))
		desired = append(desired, state.Desired{Subject: subject, Relation: state.AtLeast, Value: fmt.Sprintf("%d %s", was, unit)})
	}

	want("entries", int64(before.entries), int64(after.entries))
	// Missing entries explain the failure. Don't report the missing files and bytes as well.
	if after.known && after.entries < before.entries {
		return desired
	}

	if !before.known || before.partly || after.partly {
		facts[state.Subject{Kind: judge.SubjectArrived}] = state.Fact{Unread: "alsbot couldn't measure everything"}
		return append(desired, state.Desired{Subject: state.Subject{Kind: judge.SubjectArrived}, Value: "all"})
	}

	want("files", int64(before.files), int64(after.files))
	want("bytes", before.length, after.length)
	// The same files take more or less space on another filesystem.
	want("bytes on the disk", max(0, before.bytes-max(before.bytes/20, 1<<20)), after.bytes)
	return desired
}

// fact returns the value as a fact, or an unknown fact if the directory couldn't be measured.
func (m measure) fact(value string) state.Fact {
	if !m.known || value == "" {
		return state.Fact{Unread: "it couldn't be measured"}
	}
	return state.Fact{Value: value}
}
