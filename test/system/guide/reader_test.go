//go:build full

package guide

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/sim/example"
	"alsbot/sim/faraway"
	"alsbot/sim/workspace"
)

var silence = flag.Duration("silence", 3*time.Minute, "how long Slack may stay unchanged, with no run at work, before an example is wrong")

// longestStep is a safety limit, and no measurement.
const longestStep = 10 * time.Minute

// reader is Ann, who follows the guide in Slack, with Bob's help.
type reader struct {
	t        *testing.T
	slack    *workspace.Workspace
	ann, bob string
	channels []string // Ann types in the first of these channels.

	// others has the kinds of step that don't happen in Slack.
	others map[string]func(text string) error
	ids    map[string]string // the real ID for each ID that a page has shown
	old    map[string]string // the text of each message before the last action, by its timestamp
	// aliases has what a page shows in the place of a name that only the test has, such as the address of its registry.
	aliases map[string]string
}

// errDiffers is a wrong example. The reader can go on after it.
var errDiffers = errors.New("the example differs from the real output")

// follow carries out the steps of a page.
func (r *reader) follow(page string) {
	r.t.Helper()
	kinds := map[string]func(string) error{
		"slack":       r.converse,
		"Press":       func(label string) error { return r.press(r.ann, label) },
		"Bob presses": func(label string) error { return r.press(r.bob, label) },
		"Bob enters":  r.enter,
	}
	maps.Copy(kinds, r.others)
	steps := stepsOf(read(r.t, page))
	if len(steps) == 0 {
		r.t.Errorf("%s has no example", page)
	}
	for _, s := range steps {
		do, isKnown := kinds[s.kind]
		if !isKnown {
			r.t.Fatalf("%s:%d: no test follows a step of the kind %q", page, s.line, s.kind)
		}
		if err := do(s.text); errors.Is(err, errDiffers) {
			r.t.Errorf("%s:%d: %v", page, s.line, err)
		} else if err != nil {
			r.t.Fatalf("%s:%d: %v", page, s.line, err)
		}
	}
	if violations := r.slack.Violations(); len(violations) > 0 {
		r.t.Errorf("alsbot has broken Slack's rules: %q", violations)
	}
}

// asTyped returns a command with the real IDs, and with a day that doesn't come during the test.
func (r *reader) asTyped(command string) string {
	for shown, actual := range r.ids {
		command = strings.ReplaceAll(command, shown, actual)
	}
	return strings.ReplaceAll(command, `--at "Sat`, `--at "`+faraway.Weekday())
}

// shows is example.Shows, and learns the IDs.
func (r *reader) shows(shown, output string) bool {
	for actual, alias := range r.aliases {
		output = strings.ReplaceAll(output, actual, alias)
	}

	ids, isShown := example.Match(shown, output)
	maps.Copy(r.ids, ids)
	return isShown
}

func (r *reader) messages() (all []workspace.Message) {
	for _, channel := range r.channels {
		all = slices.Concat(all, r.slack.Messages(channel), r.slack.Ephemerals(r.ann, channel))
	}
	return all
}

// remember notes the messages that exist before an action, so that none of them can pass for its answer.
func (r *reader) remember() {
	r.old = map[string]string{}
	for _, m := range r.messages() {
		r.old[m.TS] = m.Text()
	}
}

// news returns the texts of the messages that are new or have changed since the last action.
func (r *reader) news() (texts []string) {
	for _, m := range r.messages() {
		if text := m.Text(); text != r.old[m.TS] {
			texts = append(texts, text)
		}
	}
	return texts
}

// converse types the command with which a block may begin, and waits for the message that the rest of the block shows.
func (r *reader) converse(block string) error {
	if typed, answer, _ := strings.Cut(block, "\n"); strings.HasPrefix(typed, "/als") {
		r.remember()
		if _, err := r.slack.Say(r.t.Context(), r.ann, r.channels[0], r.asTyped(typed)); err != nil {
			return err
		}
		block = answer
	}
	if !r.await(func() bool {
		return slices.ContainsFunc(r.news(), func(text string) bool { return r.shows(block, text) })
	}) {
		return fmt.Errorf("%w. Since the last action, Slack has shown:\n\n%s", errDiffers, strings.Join(r.news(), "\n\n"))
	}
	return nil
}

// await reports whether a condition comes true before Slack falls silent.
func (r *reader) await(holds func() bool) bool {
	ctx, cancel := context.WithTimeout(r.t.Context(), longestStep)
	defer cancel()
	var shown []string
	for changed := time.Now(); ctx.Err() == nil && time.Since(changed) < *silence; time.Sleep(100 * time.Millisecond) {
		if holds() {
			return true
		}
		now := r.news()
		if !slices.Equal(now, shown) || slices.ContainsFunc(now, func(text string) bool { return strings.HasPrefix(text, "▶️") }) {
			shown = now
			changed = time.Now()
		}
	}
	return false
}

// press presses a button of the newest message that has it.
func (r *reader) press(person, label string) error {
	var found workspace.Message
	isOffered := r.await(func() bool {
		for _, m := range r.messages() {
			if m.TS > found.TS && (m.To == "" || m.To == person) && slices.Contains(m.Buttons(), label) {
				found = m
			}
		}
		return found.TS != ""
	})
	if !isOffered {
		return fmt.Errorf("no message has the button %s:\n\n%s", label, strings.Join(r.news(), "\n\n"))
	}
	r.remember()
	_, err := r.slack.Press(r.t.Context(), person, found.Channel, found.TS, label)
	return err
}

// enter has Bob type a cluster's name into the form that confirms a destructive command.
func (r *reader) enter(name string) error {
	hasForm := func() bool {
		_, isOpen := r.slack.Modal(r.bob)
		return isOpen
	}
	if !r.await(hasForm) {
		return errors.New("no form is open")
	}
	_, err := r.slack.Submit(r.t.Context(), r.bob, map[string][]string{"name": {name}})
	return err
}
