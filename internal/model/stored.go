package model

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"alsbot/internal/model/cause"
)

// This file reads what earlier versions stored. An advice was then a plain text with its commands in back-ticks, and its
// offers were a separate field.

// UnmarshalJSON reads an advice. It also reads the plain text that earlier versions stored, with its commands in back-ticks.
func (a *Advice) UnmarshalJSON(b []byte) error {
	var text string
	if json.Unmarshal(b, &text) == nil {
		*a = Advice{Text: text, Generic: strings.HasPrefix(text, readOutput)}

		// Every second piece stands between two back-ticks.
		pieces := strings.Split(text, "`")
		for i := 1; i < len(pieces)-1; i += 2 {
			a.Commands = append(a.Commands, pieces[i])
		}
		return nil
	}

	type plain Advice // This type has no UnmarshalJSON, which avoids an endless recursion.
	if err := json.Unmarshal(b, (*plain)(a)); err != nil {
		return fmt.Errorf("reading an advice: %w", err)
	}
	return nil
}

// UnmarshalJSON reads a finding. Earlier versions stored the flag Reword, which says that the person has to change the command, beside
// the finding's fix. It is moved into the fix.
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

// UnmarshalJSON reads a plan. Earlier versions stored the offers, the suggested commands that get a button, beside the advice Next.
// They are moved into Next.
func (p *Plan) UnmarshalJSON(b []byte) error {
	type plain Plan
	old := struct {
		*plain
		Offers []string `json:"offers"`
	}{plain: (*plain)(p)}
	if err := json.Unmarshal(b, &old); err != nil {
		return fmt.Errorf("reading a plan: %w", err)
	}
	p.Next.adoptOldOffers(old.Offers)
	return nil
}

// UnmarshalJSON reads a verdict. Earlier versions stored the offers, the suggested commands that get a button, beside the advice Next.
// They are moved into Next.
func (v *Verdict) UnmarshalJSON(b []byte) error {
	type plain Verdict
	old := struct {
		*plain
		Offers []string `json:"offers"`
	}{plain: (*plain)(v)}
	if err := json.Unmarshal(b, &old); err != nil {
		return fmt.Errorf("reading a verdict: %w", err)
	}
	v.Next.adoptOldOffers(old.Offers)
	return nil
}

// adoptOldOffers sets the offers that an earlier version stored beside an advice, if there are any.
func (a *Advice) adoptOldOffers(commands []string) {
	if len(commands) > 0 {
		a.Offers = commands[:min(len(commands), MaxOffers)]
	}
}

// UnmarshalJSON reads the data of a verdict. It also reads the flat object of strings that earlier versions stored.
func (d *Data) UnmarshalJSON(b []byte) error {
	type plain Data
	if err := json.Unmarshal(b, (*plain)(d)); err != nil {
		return fmt.Errorf("reading a verdict's data: %w", err)
	}

	var flat map[string]any
	if err := json.Unmarshal(b, &flat); err != nil {
		return fmt.Errorf("reading a verdict's data: %w", err)
	}
	d.adoptOldCounts(flat)
	return nil
}

// adoptOldCounts sets Roles and Patches from the flat object that earlier versions stored, if flat is such an object. All its values
// are strings. Its keys are down and roles for the roles, and waiting, urgent and severity-NAME for the patches.
func (d *Data) adoptOldCounts(flat map[string]any) {
	number := func(key string) (int, bool) {
		text, _ := flat[key].(string)
		n, err := strconv.Atoi(text)
		return n, err == nil
	}

	if down, ok := number("down"); ok {
		d.Roles = &RoleCount{Down: down}
		d.Roles.Text, _ = flat["roles"].(string)
	}

	waiting, ok := number("waiting")
	if !ok {
		return
	}

	d.Patches = &PatchCount{Waiting: waiting, Severities: map[string]int{}}
	d.Patches.Urgent, _ = number("urgent")
	for key := range flat {
		if severity, ok := strings.CutPrefix(key, "severity-"); ok {
			d.Patches.Severities[severity], _ = number(key)
		}
	}
}

// CauseCode returns the code for why a step has no exit status, which Trouble says in words. Releases before 1.3.0 stored no code, so
// a cancel is also recognized by its text.
func (r Result) CauseCode() cause.Code {
	if r.Cause == "" && strings.HasPrefix(r.Trouble, "cancelled") {
		return cause.Cancelled
	}
	return r.Cause
}
