package alert

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strconv"

	"alsbot/internal/health/problem"
	"alsbot/internal/model"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/text/prose"
)

// This file keeps the messages in Slack true. One message of each alert follows its problems, until they call for nobody any more.

// These sentences take the place of a message that needs no further edit, so they stay true for good.
const (
	solved   = "Solved."
	planned  = "A schedule or a request took this over."
	replaced = "A newer message took this over."
)

// postAndFollow posts a message, which follows the alert's problems from now on.
func (f *follower) postAndFollow(a *problemstore.Alert, m Message) (err error) {
	m.ID = a.ID
	if a.Posted > 0 {
		m.ID += "#" + strconv.Itoa(a.Posted)
	}
	a.Posted++
	f.changed[a] = true

	if f.Config.HasSlack() {
		if a.Shown, err = json.Marshal(m); err != nil {
			return err
		}
	}
	return f.post(m, m.End != "")
}

// edit changes the messages whose problems have changed.
func (f *follower) edit() error {
	for _, a := range f.alerts {
		if a.Shown == nil {
			continue
		}

		var shown Message
		if err := json.Unmarshal(a.Shown, &shown); err != nil {
			return err
		}
		if err := f.editOne(a, shown); err != nil {
			return err
		}
	}
	return nil
}

func (f *follower) editOne(a *problemstore.Alert, shown Message) error {
	if shown.Left != "" {
		return f.editEnd(a, shown)
	}
	if !a.IsOpen() {
		return f.editReleased(a, shown)
	}

	list := f.problemsOf(a)
	if len(list.All) == 0 { // A run is at work, or no check has confirmed the end yet.
		return nil
	}

	m := f.messageOf(a, list)
	if shown.IsReminder {
		m = f.reminderOf(a, list)
	}
	m.ID = shown.ID
	m.Opens, m.Mention = shown.Opens, shown.Mention
	return f.change(a, m)
}

// editEnd takes what an outage has left behind out of the message about its end, once that is over too.
func (f *follower) editEnd(a *problemstore.Alert, shown Message) error {
	lasts := slices.ContainsFunc(f.List.Needy().All, func(p problem.Problem) bool { return p.Subject == shown.Left })
	if lasts || f.IsAtWork {
		return nil
	}

	err := f.change(a, Message{ID: shown.ID, Thread: a.Thread, Icon: model.IconGood, Text: shown.End})
	a.Shown = nil
	return err
}

// editReleased says what has become of the problems that have left an alert without a message about their end.
func (f *follower) editReleased(a *problemstore.Alert, shown Message) error {
	rest := f.List.Where(func(p problem.Problem) bool { return p.Kind != problem.IdleMute && slices.Contains(a.About, p.Subject) })
	hasNewAlert := slices.ContainsFunc(a.About, func(subject string) bool { return f.holding[subject] != nil })
	known := rest.At(problem.Known).All

	switch {
	case hasNewAlert:
		return f.close(a, problem.Noted.Icon(), replaced)
	case len(known) > 0:
		return f.change(a, struck(shown, model.IconKnown, prose.Sentence(rest.KnownUntil(known[0]))))
	case len(rest.Needy().All) > 0 || !f.mayEnd(problem.Kind(a.Kind)): // A later pass will tell.
		return nil
	case len(rest.All) > 0:
		return f.close(a, problem.OnPlan.Icon(), planned)
	default:
		return f.close(a, model.IconGood, solved)
	}
}

// close edits the message that follows an alert for the last time, if there is one.
func (f *follower) close(a *problemstore.Alert, icon, text string) error {
	if a.Shown == nil {
		return nil
	}

	var shown Message
	if err := json.Unmarshal(a.Shown, &shown); err != nil {
		return err
	}

	err := f.change(a, struck(shown, icon, text))
	a.Shown = nil
	return err
}

// struck returns a message without its buttons and mentions, in which a new text takes the place of the problems.
func struck(shown Message, icon, text string) Message {
	return Message{ID: shown.ID, Thread: shown.Thread, Icon: icon, Text: text, Was: cmp.Or(shown.Was, shown.Text)}
}

// change edits the message that follows an alert, unless it says the same already.
func (f *follower) change(a *problemstore.Alert, m Message) error {
	encoded, err := json.Marshal(m)
	if err != nil || bytes.Equal(encoded, a.Shown) {
		return err
	}
	a.Shown, f.changed[a] = encoded, true

	m.IsEdit = true
	return f.post(m, false)
}
