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

// This file keeps the messages in Slack up to date. One message of each alert follows the alert's problems:
// it is edited whenever they change, until they need nobody any more.

// These sentences replace the text of a message that needs no further edit, so they have to stay true for good.
const (
	solved   = "Solved."
	planned  = "A schedule or a request took this over."
	replaced = "A newer message took this over."
)

// postAndFollow posts a message of an alert, and stores it in a.Shown, so that it can be edited when the alert's problems change.
// Without Slack there is nothing to edit, so nothing is stored.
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

	announcesEnd := m.End != ""
	return f.post(m, announcesEnd)
}

// editMessages edits the Slack message of each alert whose problems changed.
func (f *follower) editMessages() error {
	for _, a := range f.alerts {
		// The alert has no message that may still need an edit.
		if a.Shown == nil {
			continue
		}

		var shown Message
		if err := json.Unmarshal(a.Shown, &shown); err != nil {
			return err
		}
		if err := f.updateMessage(a, shown); err != nil {
			return err
		}
	}
	return nil
}

// updateMessage edits an alert's Slack message so that it describes the present problems. shown is that message as Slack has it now.
func (f *follower) updateMessage(a *problemstore.Alert, shown Message) error {
	// The message announced the end of an outage, and names a problem that the outage left behind.
	if shown.Left != "" {
		return f.editEnd(a, shown)
	}
	if !a.IsOpen() {
		return f.editReleased(a, shown)
	}

	list := f.problemsOf(a)
	if len(list.All) == 0 { // A run is in progress, or no check has confirmed the end yet.
		return nil
	}

	m := f.messageOf(a, list)
	if shown.IsReminder {
		m = f.reminderOf(a, list)
	}
	m.ID = shown.ID
	m.Opens, m.Mention = shown.Opens, shown.Mention
	return f.postEdit(a, m)
}

// editEnd updates a message about the end of an outage that also names a problem which the outage left behind.
// Once that problem is over too, the message stops naming it, and needs no further edit.
func (f *follower) editEnd(a *problemstore.Alert, shown Message) error {
	stillLasts := slices.ContainsFunc(f.List.Needy().All, func(p problem.Problem) bool { return p.Subject == shown.Left })
	if stillLasts || f.IsAtWork {
		return nil
	}

	if err := f.postEdit(a, Message{ID: shown.ID, Thread: a.Thread, Icon: model.IconGood, Text: shown.End}); err != nil {
		return err
	}
	a.Shown = nil
	return nil
}

// editReleased edits the Slack message of an alert that has no open problem left, and whose end got no message of its own.
// The message then says what became of the problems: a newer alert has them, they are muted, a schedule took them over, or they are solved.
func (f *follower) editReleased(a *problemstore.Alert, shown Message) error {
	// About contains the IDs of the problems with which the alert began. An IdleMute is only the reminder of a mute.
	remaining := f.List.Where(func(p problem.Problem) bool { return p.Kind != problem.IdleMute && slices.Contains(a.About, p.Subject) })
	hasNewAlert := slices.ContainsFunc(a.About, func(subject string) bool { return f.alertOf[subject] != nil })
	muted := remaining.At(problem.Known).All

	switch {
	case hasNewAlert:
		return f.closeMessage(a, problem.Noted.Icon(), replaced)
	case len(muted) > 0: // The message stays open, because the mute may end or change.
		return f.postEdit(a, withReplacedText(shown, model.IconKnown, prose.Sentence(remaining.KnownUntil(muted[0]))))
	case len(remaining.Needy().All) > 0 || !f.mayEnd(problem.Kind(a.Kind)): // It is too early to say. A later comparison will decide.
		return nil
	case len(remaining.All) > 0:
		return f.closeMessage(a, problem.OnPlan.Icon(), planned)
	default:
		return f.closeMessage(a, model.IconGood, solved)
	}
}

// closeMessage edits an alert's Slack message for the last time, for example to "Solved."
// It does nothing if the alert has no message that is still being edited.
func (f *follower) closeMessage(a *problemstore.Alert, icon, text string) error {
	if a.Shown == nil {
		return nil
	}

	var shown Message
	if err := json.Unmarshal(a.Shown, &shown); err != nil {
		return err
	}
	if err := f.postEdit(a, withReplacedText(shown, icon, text)); err != nil {
		return err
	}

	a.Shown = nil
	return nil
}

// withReplacedText returns a message with a new icon and text, and without its buttons and mentions. Was keeps its original text.
func withReplacedText(shown Message, icon, text string) Message {
	return Message{ID: shown.ID, Thread: shown.Thread, Icon: icon, Text: text, Was: cmp.Or(shown.Was, shown.Text)}
}

// postEdit replaces an alert's current Slack message (a.Shown) by m, unless that message already says the same.
func (f *follower) postEdit(a *problemstore.Alert, m Message) error {
	encoded, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if bytes.Equal(encoded, a.Shown) {
		return nil
	}

	a.Shown = encoded
	f.changed[a] = true

	const isSolved = false
	m.IsEdit = true
	return f.post(m, isSolved)
}
