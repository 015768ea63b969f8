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
	// Stops are the roles that stop or restart. Known is false if roles stop and
	// the plan can't tell which.
	Stops []Outage
	Known bool
	Nodes []string // the nodes that are worked on, in words
	Last  string   // a sentence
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

// LastDurationNote returns the plan's note on how long it took last time, "" if it
// has none.
func (p Plan) LastDurationNote() string {
	i := slices.IndexFunc(p.Notes, func(n string) bool { return strings.HasPrefix(n, tookBefore) && strings.HasSuffix(n, tookAfter) })
	if i < 0 {
		return ""
	}
	return p.Notes[i]
}

const (
	tookBefore = "It took "
	tookAfter  = " last time."
)

// DurationNote returns the note on how long the same work took last time. Call it after the plan's steps, wants, roles and
// SubjectBytes are set, because Scope depends on them.
func (p Plan) DurationNote(c Cluster) []string {
	last := c.History.Took[p.Scope()]
	// The extent is "" for kato's own work.
	if c.History.Took == nil && p.extent() == "" {
		last = c.History.Last // The first releases stored one duration for each command, without a scope.
	}

	// A procedure's plan may still have the nodes that its retry will leave out.
	continuesRoll := len(c.History.Rolls.Nodes) > 0
	if last <= 0 || continuesRoll {
		return nil
	}
	return []string{tookBefore + prose.Duration(last) + tookAfter}
}

// Scope identifies what a plan changes, as far as its duration depends on that.
func (p Plan) Scope() string {
	magnitude := bits.Len64(uint64(max(prose.ParseBytes(p.Noted(SubjectBytes)), 0))) / 2
	parts := []string{AllRoleWords(p.Roles), strings.Join(p.PatchNames(), " "), strconv.Itoa(magnitude)}
	if extent := p.extent(); extent != "" {
		parts = append(parts, extent)
	}
	return DigestOf(parts)[:12]
}

// extent counts the nodes, packages and reboots of a plan. It returns "" for kato's work, which roles, patches and sizes describe.
// It ignores the steps around the work, such as hooks and drains, because they may be added after DurationNote is called.
func (p Plan) extent() string {
	exports := slices.ContainsFunc(p.Steps, func(s Step) bool { return s.ResultKey() == StepExport.Key })
	if p.Roll == nil && (len(p.Roles) > 0 || len(p.PatchNames()) > 0 || exports) {
		return ""
	}

	nodes := map[string]bool{}
	var packageWords, reboots int
	for _, s := range p.Steps {
		aroundTurn := s.Turn.Phase != "" && s.Turn.Phase != turn.Work
		if aroundTurn || s.Repeatable || s.Always || s.OfHook() || s.Key == StepPrepare.Key {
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
