package model

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// Impact is what an approver has to know first: what stops, for whom, on which nodes, and how long it took last time. It is
// derived from the plan, and is not part of the digest.
type Impact struct {
	// Stops are the roles that stop or restart. Known is false if roles stop and the plan doesn't know which ones.
	Stops []Outage
	Known bool
	Nodes []string // the nodes that are worked on, in words
	Last  string   // a sentence about how long the work took last time
	// Else is what stops besides roles, in words; "nothing" if that is all.
	Else string
}

// Brief describes a plan in a few sentences.
type Brief struct {
	What   string `json:"what"`   // fills {what} in Operation.Asks, such as "3 security updates"
	Risk   string `json:"risk"`   // the worst consequence
	Extent string `json:"extent"` // where and in which order; further lines list what is changed
}

// Outage is a role that stops, and what that means for people.
type Outage struct {
	Role  string
	Nodes []string // in words
	For   string   // what stops working, and for whom; "" if that isn't known
}

// LastDurationNote returns the plan's note "It took … last time.", which DurationNote wrote, or "" if the plan has no such note.
func (p Plan) LastDurationNote() string {
	for _, note := range p.Notes {
		if strings.HasPrefix(note, durationNotePrefix) && strings.HasSuffix(note, durationNoteSuffix) {
			return note
		}
	}
	return ""
}

const (
	durationNotePrefix = "It took "
	durationNoteSuffix = " last time."
)

// DurationNote returns the note "It took … last time." for a plan, or nil if no duration of similar work is on record. Plans are similar
// if they have the same Scope. Call it after the plan's steps, desired states, roles and SubjectBytes are set: Scope depends on them.
func (p Plan) DurationNote(c Cluster) []string {
	lastDuration := c.History.Took[p.Scope()]
	// extent returns "" for the work of ALS's admin tool kato, such as patches and exports.
	if c.History.Took == nil && p.extent() == "" {
		lastDuration = c.History.Last // The first releases stored one duration for each command, without a scope.
	}

	// A run that continues an interrupted host-by-host run gets no note. The plan of a procedure may still contain the nodes that
	// its retry will leave out.
	continuesRoll := len(c.History.Rolls.Nodes) > 0
	if lastDuration <= 0 || continuesRoll {
		return nil
	}
	return []string{durationNotePrefix + prose.Duration(lastDuration) + durationNoteSuffix}
}

// Scope returns the key under which the duration of a plan's work is recorded. Plans with the same key should take about equally long.
// It is a short hash of the roles, the patches, the amount of data, and the numbers of nodes, packages and reboots.
func (p Plan) Scope() string {
	const digestLength = 12

	// Only the order of magnitude of the size counts, in steps of a factor of four.
	size := max(prose.ParseBytes(p.Noted(SubjectBytes)), 0)
	magnitude := bits.Len64(uint64(size)) / 2

	parts := []string{AllRoleWords(p.Roles), strings.Join(p.PatchNames(), " "), strconv.Itoa(magnitude)}
	if extent := p.extent(); extent != "" {
		parts = append(parts, extent)
	}
	return DigestOf(parts)[:digestLength]
}

// extent measures how much work a plan is, so that Scope can match it with earlier runs that took about as long. It returns the numbers
// of nodes, packages and reboots as one string. It returns "" for the work of ALS's admin tool kato, which roles, patches and sizes
// describe. It ignores the steps around the work, such as hooks and drains, because they may be added after DurationNote is called.
func (p Plan) extent() string {
	exports := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.ResultKey() == StepExport.Key })
	isKatoWork := len(p.Roles) > 0 || len(p.PatchNames()) > 0 || exports
	if p.Roll == nil && isKatoWork {
		return ""
	}

	nodes := map[string]bool{}
	var packageWords, reboots int
	for _, s := range p.Steps {
		// In a run that goes host by host, the other phases are the drain, the health checks and the pause around a host's work.
		isAroundTurn := s.Turn.Phase != "" && s.Turn.Phase != turn.Work
		// These are reads, clean-ups, the config's hooks, and the making of a temporary directory.
		isAuxiliary := s.Repeatable || s.Always || s.OfHook() || s.Key == StepPrepare.Key
		if isAroundTurn || isAuxiliary {
			continue
		}

		nodes[s.Node] = true
		if s.Finishes { // Such a step installs packages, and has one argument for each of them.
			packageWords += len(s.Argv)
		}
		if s.Reboots {
			reboots++
		}
	}

	if len(nodes) == 0 {
		return ""
	}
	return fmt.Sprint(len(nodes), packageWords, reboots)
}
