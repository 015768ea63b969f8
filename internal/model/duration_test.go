package model

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/model/turn"
)

// patchRoll returns a roll that installs some packages on each of some hosts.
func patchRoll(hosts, packages int) Plan {
	p := Plan{Roll: &turn.Roll{}}
	for i := range hosts {
		host := fmt.Sprint("web", i)
		s := Step{Key: "install", Node: host, Argv: make([]string, 5+packages), Turn: turn.Part{Node: host, Phase: turn.Work}}
		s.Finishes = true
		p.Steps = append(p.Steps, s)
	}
	return p
}

func TestADurationIsOfTheSameAmountOfWork(t *testing.T) {
	const known = "It took 23 s last time."
	with := func(p Plan, more ...Step) Plan {
		p.Steps = slices.Concat(p.Steps, more)
		return p
	}
	procedure := Plan{Steps: []Step{{Key: "step-1", Node: "web1"}}}
	restart := Plan{Roles: RolePairs{{Role: "dea", Node: "10.0.0.12"}}, Steps: []Step{{Key: "restart", Node: Core}}}
	export := Plan{Steps: []Step{StepExport.Step(Core, nil)}}
	// These are scopes as release 1.1.0 has stored them. It gave every roll and procedure the one without roles.
	storedRestart := DigestOf([]string{"dea on 10.0.0.12", "", "0"})[:12]
	storedWithoutRoles := DigestOf([]string{"", "", "0"})[:12]
	drain := Step{Node: "lb", Turn: turn.Part{Node: "web1", Phase: turn.Drain}}
	for _, tt := range []struct {
		name, stored string
		plan         Plan
		want         string
	}{
		{"the same roll", patchRoll(2, 3).Scope(), patchRoll(2, 3), known},
		{"more hosts", patchRoll(2, 3).Scope(), patchRoll(6, 1), ""},
		{"more packages", patchRoll(2, 3).Scope(), patchRoll(2, 40), ""},
		{"a reboot", patchRoll(1, 3).Scope(), with(patchRoll(1, 3), Step{Node: "web0", Conduct: Conduct{Reboots: true}}), ""},
		{"a procedure on more hosts", procedure.Scope(), with(procedure, Step{Key: "step-1", Node: "web2"}), ""},
		{"a procedure before its drain is added", with(procedure, drain).Scope(), procedure, known},
		{"a stored restart", storedRestart, restart, known},
		{"a stored export", storedWithoutRoles, export, known},
		{"a stored roll of unknown size", storedWithoutRoles, patchRoll(1, 1), ""},
	} {
		var c Cluster
		c.History.Took = map[string]time.Duration{tt.stored: 23 * time.Second}
		if got := strings.Join(tt.plan.DurationNote(c), ""); got != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got, tt.want)
		}
	}
}
