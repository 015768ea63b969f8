package model

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"alsbot/internal/model/cause"
)

// This file reads what earlier versions stored. An advice was then a plain text with its commands in back-ticks, and its
// offers were a separate field.

// UnmarshalJSON also reads a text of an earlier version.
func (a *Advice) UnmarshalJSON(b []byte) error {
	var text string
	if json.Unmarshal(b, &text) == nil {
		*a = Advice{Text: text, Generic: strings.HasPrefix(text, readOutput)}
		pieces := strings.Split(text, "`")
		for i := 1; i < len(pieces)-1; i += 2 {
			a.Commands = append(a.Commands, pieces[i])
		}
		return nil
	}
	type plain Advice
	if err := json.Unmarshal(b, (*plain)(a)); err != nil {
		return fmt.Errorf("reading an advice: %w", err)
	}
	return nil
}

// UnmarshalJSON also reads a finding of an earlier version.
func (f *Finding) UnmarshalJSON(b []byte) error {
	type plain Finding
	old := struct {
		*plain
		Reword bool `json:"reword"`
	}{plain: (*plain)(f)}
	if err := json.Unmarshal(b, &old); err != nil {
		return fmt.Errorf("reading a finding: %w", err)
	}
	f.Fix.Reword = f.Fix.Reword || old.Reword
	return nil
}

// UnmarshalJSON also reads a plan of an earlier version.
func (p *Plan) UnmarshalJSON(b []byte) error {
	type plain Plan
	old := struct {
		*plain
		Offers []string `json:"offers"`
	}{plain: (*plain)(p)}
	if err := json.Unmarshal(b, &old); err != nil {
		return fmt.Errorf("reading a plan: %w", err)
	}
	p.Next.offered(old.Offers)
	return nil
}

// UnmarshalJSON also reads a verdict of an earlier version.
func (v *Verdict) UnmarshalJSON(b []byte) error {
	type plain Verdict
	old := struct {
		*plain
		Offers []string `json:"offers"`
	}{plain: (*plain)(v)}
	if err := json.Unmarshal(b, &old); err != nil {
		return fmt.Errorf("reading a verdict: %w", err)
	}
	v.Next.offered(old.Offers)
	return nil
}

// offered takes over the offers that were stored beside an advice.
func (a *Advice) offered(commands []string) {
	if len(commands) > 0 {
		a.Offers = commands[:min(len(commands), MaxOffers)]
	}
}

// UnmarshalJSON also reads what earlier versions stored: a flat object of
// strings, with down and roles, and waiting, urgent and severity-NAME.
func (d *Data) UnmarshalJSON(b []byte) error {
	type plain Data
	var flat map[string]any
	if err := json.Unmarshal(b, (*plain)(d)); err != nil {
		return fmt.Errorf("reading a verdict's data: %w", err)
	}
	if err := json.Unmarshal(b, &flat); err != nil {
		return fmt.Errorf("reading a verdict's data: %w", err)
	}
	number := func(key string) (int, bool) {
		s, _ := flat[key].(string)
		n, err := strconv.Atoi(s)
		return n, err == nil
	}
	if down, ok := number("down"); ok {
		d.Roles = &RoleCount{Down: down}
		d.Roles.Text, _ = flat["roles"].(string)
	}
	waiting, ok := number("waiting")
	if !ok {
		return nil
	}
	d.Patches = &PatchCount{Waiting: waiting, Severities: map[string]int{}}
	d.Patches.Urgent, _ = number("urgent")
	for key := range flat {
		if severity, ok := strings.CutPrefix(key, "severity-"); ok {
			d.Patches.Severities[severity], _ = number(key)
		}
	}
	return nil
}

// earlierNotes are those notes of the releases before 1.0.0 that the facts of their plans can't replace.
type earlierNotes struct {
	History string    `json:"history,omitempty"` // the baseline of kato's history
	Clock   string    `json:"clock,omitempty"`
	Roles   RolePairs `json:"restarts,omitempty"`
	Without string    `json:"without,omitempty"` // services of an import for which no node has a role
	Listed  *string   `json:"before,omitempty"`  // the patches on kato's list before an update, if it could be read
}

// EarlierRoles returns the roles of a plan that a release before 1.0.0 stored. It reads them from the fact that AllRoleWords has
// written, or else from the plan's notes.
func EarlierRoles(p Plan) (pairs []RoleOnNode) {
	f := cmp.Or(p.FactByKey("roles"), p.FactByKey("restarting-roles"), p.FactByKey("old-code-roles"), p.FactByKey("stopping-roles"))
	for item := range strings.SplitSeq(f.Value, "; ") {
		if role, nodes, ok := strings.Cut(item, " on "); ok {
			for node := range strings.SplitSeq(nodes, ", ") {
				pairs = append(pairs, RoleOnNode{role, node})
			}
		}
	}
	if pairs == nil {
		return p.Earlier.Roles
	}
	return pairs
}

// CauseCode returns the code of a result's trouble. A step that a release before 1.3.0 has ended has only its sentence.
func (r Result) CauseCode() cause.Code {
	if r.Cause == "" && strings.HasPrefix(r.Trouble, "cancelled") {
		return cause.Cancelled
	}
	return r.Cause
}
