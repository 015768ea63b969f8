package week

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/sim/scene"
)

// record is what the test knows of a week because it has done it or seen it.
type record struct {
	settings
	reordered time.Time // the last change of the windows or of the order of schedules
	groups    map[string][]string
	freezes   []*freeze
	requests  map[string]*request // the accepted ones and the schedules' changes, by the run's ID
	followers map[string]bool     // the runs that apply retention after an export; they are a part of it
	met       time.Time           // when the test last looked for runs that alsbot has requested by itself
	started   []*request          // in order
	away      map[part]int        // how many outages each part has now
	outages   []span              // of the nodes and of alsbot
	roleFell  time.Time           // zero while the role runs
}

const (
	operatorGroup = "S0OPS"
	approverGroup = "S0LEADS"
)

func newRecord(s settings) record {
	r := record{settings: s, requests: map[string]*request{}, followers: map[string]bool{}, away: map[part]int{},
		groups: map[string][]string{operatorGroup: slices.Clone(operators), approverGroup: slices.Clone(approvers)}}
	if !s.holiday.IsZero() {
		r.freezes = []*freeze{{reason: holidayReason, from: s.holiday, until: s.holiday.AddDate(0, 0, 1), backups: true}}
	}
	return r
}

func (r *record) member(group, person string) bool { return slices.Contains(r.groups[group], person) }

// part is something that can be away.
type part string

const (
	nodes  part = "the cluster"
	slack  part = "Slack"
	alsbot part = "alsbot"
)

// span is a time from one moment up to another.
type span struct{ from, to time.Time }

func (s span) overlaps(o span) bool {
	return s.from.Before(o.to) && o.from.Before(s.to)
}

// freeze is a freeze that a person has typed, or that is in the config.
type freeze struct {
	reason      string
	from, until time.Time // Unfreezing moves until forward.
	backups     bool      // They are allowed.
}

func (f *freeze) holds(t time.Time) bool { return !t.Before(f.from) && t.Before(f.until) }

// request is a change that a person or a schedule has asked for.
type request struct {
	command  string
	by       string    // a user ID; "" for a schedule
	schedule string    // its name
	at       time.Time // of --at, or the schedule's slot
	glass    bool

	id       string // of the run; "" unless alsbot has accepted the request
	asked    time.Time
	votes    []string  // These people pressed Approve while they were approvers.
	approved time.Time // the last approval that alsbot has counted
	refused  string    // how a person has ended it
	repeated *request  // the new request that alsbot has made of this one, because the plan had changed

	began time.Time // when its first command was sent
	due   time.Time // known once it has begun
	rank  int       // the place of its schedule in the config, when it began
}

func (r *request) String() string {
	if r.id == "" {
		return "schedule " + r.schedule
	}
	if r.schedule != "" {
		return fmt.Sprintf("run %s (%s, schedule %s)", r.id, r.command, r.schedule)
	}
	return fmt.Sprintf("run %s (%s)", r.id, r.command)
}

// nameOf returns the name of a person.
func nameOf(id string) string {
	for name, known := range scene.People {
		if known == id {
			return name
		}
	}
	return strings.ToLower(id)
}
