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

// CauseCode returns the code of a result's trouble. A step that a release before 1.3.0 has ended has only its sentence.
func (r Result) CauseCode() cause.Code {
	if r.Cause == "" && strings.HasPrefix(r.Trouble, "cancelled") {
		return cause.Cancelled
	}
	return r.Cause
}
