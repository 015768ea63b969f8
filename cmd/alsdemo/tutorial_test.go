package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/sim/example"
	"alsbot/sim/faraway"
	"alsbot/sim/node"
	"alsbot/sim/scene"
	"alsbot/sim/sweep"
	"alsbot/sim/workspace"
)

var paced = flag.Bool("paced", false, "follow the tutorial at the demo's own speed, so that -v prints realistic durations")

const tutorialPage = "../../docs/tutorial.md"

// stepLimit is a safety limit. A wrong output is reported only when it has passed.
var stepLimit = flag.Duration("step-limit", 2*time.Minute, "how long one step of the tutorial may take")

// The test follows docs/tutorial.md in the real demo, and checks every output that the page shows.
// test/README.md explains how the page marks its steps.
func TestTutorial(t *testing.T) {
	sweep.Slow(t)
	page, err := os.ReadFile(tutorialPage)
	if err != nil {
		t.Fatal(err)
	}
	steps := stepsOf(string(page))
	if len(steps) < 50 {
		t.Fatalf("the tutorial has only %d steps", len(steps))
	}
	program := filepath.Join(t.TempDir(), "alsbot")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", program, "alsbot/cmd/alsbot").CombinedOutput(); err != nil {
		t.Fatalf("building alsbot: %v\n%s", err, out)
	}
	// A busy machine may need more than Slack's three seconds to acknowledge a command.
	options := scene.Options{Profile: node.ALS13, Patience: *stepLimit, Extra: faraway.Schedules(extra)}
	err = withDemo(t.Context(), options, false, func(d *director) {
		if !*paced {
			hurry := func(s *node.State) { s.Pace = 0 }
			if err := errors.Join(d.setPace(0), d.scene.Web.Update(hurry), d.scene.WebStaging.Update(hurry)); err != nil {
				t.Fatal(err)
			}
		}
		r := &reader{t: t, demo: d, slack: d.scene.Workspace, program: program, terminal: d.welcome()}
		for _, s := range steps {
			if err := r.follow(s); err != nil {
				t.Fatalf("docs/tutorial.md:%d: %s:\n%s\n\n%v", s.line, s.kind, s.text, err)
			}
		}
		if violations := r.slack.Violations(); len(violations) > 0 {
			t.Errorf("alsbot broke Slack's rules: %q", violations)
		}
	})
	if err != nil {
		t.Fatal(err)
	}
}

// The demo suggests every command that the tutorial asks its reader to type, on the path that the reader has chosen.
func TestHintsHaveTheTutorialsCommands(t *testing.T) {
	page, err := os.ReadFile(tutorialPage)
	if err != nil {
		t.Fatal(err)
	}
	var hints []string
	for _, s := range stepsOf(string(page)) {
		if path, ok := pathLabelled(s.text); ok {
			hints = slices.Concat(path.Hints, sharedHints)
		}
		if s.kind == "type" && !slices.ContainsFunc(hints, func(hint string) bool { return strings.HasSuffix(hint, ": "+s.text) }) {
			t.Errorf("no hint ends with %s", s.text)
		}
	}
}

func pathLabelled(label string) (workspace.Path, bool) {
	for _, path := range paths {
		if path.Label == label {
			return path, true
		}
	}
	return workspace.Path{}, false
}

// reader is a person who follows the tutorial.
type reader struct {
	t       *testing.T
	demo    *director
	slack   *workspace.Workspace
	program string // the path of alsbot

	person, channel string
	path            string              // the name of the chosen path
	terminal        string              // what the demo or the last shell command has printed
	old             map[string]string   // the text of each message before the last action, by its timestamp
	shown           string              // the timestamp of the message that the page has shown last
	question        *question           // what a button has asked, until the reader confirms it
	entered         map[string][]string // what the reader has entered in the open form
}

// question is the dialog that Slack shows before it sends the press of a button.
type question struct{ button, answer string }

func (r *reader) follow(s step) error {
	do, ok := map[string]func(context.Context, string) error{
		"person": r.become, "channel": r.open, "type": r.say, "press": r.press, "confirm with": r.confirm, "choose": r.choose,
		"enter": r.enter, "shell": r.shell, "message": r.seeMessage, "form": r.seeForm, "terminal": r.seeTerminal,
		"not run": func(context.Context, string) error { return nil },
	}[s.kind]
	switch {
	case !ok:
		return errors.New("this code block needs one of the comments that test/README.md lists")
	case r.question != nil && s.kind != "confirm with":
		return fmt.Errorf("the page doesn't say that the button %s needs a confirmation", r.question.button)
	}
	ctx, cancel := context.WithTimeout(r.t.Context(), *stepLimit)
	defer cancel()
	return do(ctx, s.text)
}

func (r *reader) become(_ context.Context, name string) error {
	if r.person = scene.People[strings.ToLower(name)]; r.person == "" {
		return errors.New("bold text has to be a person, a channel, or follow press, confirm with, choose or enter")
	}
	return nil
}

func demoChannels() []workspace.Channel {
	return scene.Cast(scene.Options{Web: true, WebStaging: true, Stages: true}).Channels
}

func (r *reader) open(_ context.Context, name string) error {
	for _, c := range demoChannels() {
		if "#"+c.Name == name {
			r.channel = c.ID
			return nil
		}
	}
	return errors.New("the demo has no such channel")
}

// visible returns the messages that the present person sees in a channel without opening a thread.
func (r *reader) visible(channel string) []workspace.Message {
	all := slices.Concat(r.slack.Messages(channel), r.slack.Ephemerals(r.person, channel))
	return slices.DeleteFunc(all, func(m workspace.Message) bool { return m.Thread != "" && !m.Broadcast })
}

// remember notes the messages that exist before an action, so that none of them can pass for its answer.
func (r *reader) remember() {
	r.old = map[string]string{}
	for _, c := range demoChannels() {
		for _, m := range r.visible(c.ID) {
			r.old[m.TS] = m.Text()
		}
	}
}

func (r *reader) say(ctx context.Context, text string) error {
	r.remember()
	_, err := r.slack.Say(ctx, r.person, r.channel, text)
	return err
}

// press presses a path or a control of the demo, the button of the open form, or a button of the message that the page has shown last.
func (r *reader) press(ctx context.Context, label string) error {
	if path, ok := pathLabelled(label); ok {
		r.path, r.channel = path.Name, path.Channel
		return nil
	}
	for _, c := range r.demo.controls() {
		if c.Label == label && (c.Path == "" || c.Path == r.path) {
			return c.Do(ctx)
		}
	}
	if form, open := r.slack.Modal(r.person); open {
		if form.Submit != label {
			return fmt.Errorf("the button of the form is %q", form.Submit)
		}
		r.remember()
		_, err := r.slack.Submit(ctx, r.person, r.entered)
		r.entered = nil
		return err
	}
	// A request with a long plan gets its button Approve only after the plan's file has arrived.
	var now workspace.Message
	err := r.slack.Wait(ctx, func() bool {
		all := r.visible(r.channel)
		if i := slices.IndexFunc(all, func(m workspace.Message) bool { return m.TS == r.shown }); i >= 0 {
			now = all[i]
			return slices.Contains(now.Buttons(), label)
		}
		return false
	})
	if err != nil {
		return fmt.Errorf("%w; the message that the page has shown last is in another channel, or lacks this button", err)
	}
	if answer := confirmation(now.Blocks, label); answer != "" {
		r.question = &question{label, answer}
		return nil
	}
	return r.send(ctx, label)
}

// send sends the press of a message's button to alsbot.
func (r *reader) send(ctx context.Context, label string) error {
	r.remember()
	_, err := r.slack.Press(ctx, r.person, r.channel, r.shown, label)
	return err
}

func (r *reader) confirm(ctx context.Context, answer string) error {
	q := r.question
	if r.question = nil; q == nil || q.answer != answer {
		return errors.New("no dialog has this button")
	}
	return r.send(ctx, q.button)
}

// confirmation returns the label that confirms a button's dialog, or "" if the button opens no dialog.
func confirmation(blocks json.RawMessage, label string) string {
	type text struct{ Text string }
	var parsed []struct{ Elements []json.RawMessage }
	_ = json.Unmarshal(blocks, &parsed) // A message without blocks has no buttons, which the press then reports.
	for _, block := range parsed {
		for _, raw := range block.Elements {
			var button struct {
				Text    text
				Confirm struct{ Confirm text }
			}
			if json.Unmarshal(raw, &button) == nil && button.Text.Text == label {
				return button.Confirm.Confirm.Text
			}
		}
	}
	return ""
}

// choose chooses a cluster in the open form, and waits until alsbot has sent the form again.
func (r *reader) choose(ctx context.Context, cluster string) error {
	before, _ := r.slack.Modal(r.person)
	if _, err := r.slack.PressView(ctx, r.person, before.ID, "cluster/value", cluster); err != nil {
		return err
	}
	return r.slack.Wait(ctx, func() bool {
		now, _ := r.slack.Modal(r.person)
		return !bytes.Equal(now.Blocks, before.Blocks)
	})
}

// enter fills in the first field of the open form.
func (r *reader) enter(_ context.Context, text string) error {
	form, _ := r.slack.Modal(r.person)
	var blocks []struct {
		Type    string
		Element struct {
			ID string `json:"action_id"`
		}
	}
	_ = json.Unmarshal(form.Blocks, &blocks) // Without a form there are no blocks.
	for _, b := range blocks {
		if b.Type == "input" {
			r.entered = map[string][]string{b.Element.ID: {text}}
			return nil
		}
	}
	return errors.New("no form with a field is open")
}

func (r *reader) shell(ctx context.Context, command string) error {
	words := strings.Fields(regexp.MustCompile(example.DemoDirectory).ReplaceAllLiteralString(command, r.demo.dir))
	if words[0] != "alsbot" {
		return errors.New("the test runs only alsbot")
	}
	out, err := exec.CommandContext(ctx, r.program, words[1:]...).CombinedOutput()
	if r.terminal = string(out); err != nil {
		return fmt.Errorf("%w:\n%s", err, out)
	}
	return nil
}

func (r *reader) seeTerminal(_ context.Context, block string) error {
	if !example.Shows(block, r.terminal) {
		return fmt.Errorf("the terminal shows:\n%s", r.terminal)
	}
	r.t.Log("\n" + r.terminal)
	return nil
}

func (r *reader) seeMessage(ctx context.Context, block string) error {
	return r.see(ctx, block, func() (texts []string) {
		for _, m := range r.visible(r.channel) {
			if text := m.Text(); text != r.old[m.TS] {
				if texts = append(texts, text); example.Shows(block, text) {
					r.shown = m.TS
				}
			}
		}
		return texts
	})
}

func (r *reader) seeForm(ctx context.Context, block string) error {
	return r.see(ctx, block, func() []string {
		if form, open := r.slack.Modal(r.person); open {
			return []string{form.Text()}
		}
		return nil
	})
}

// see waits until one of the texts that look returns is what the block shows.
func (r *reader) see(ctx context.Context, block string, look func() []string) error {
	var texts []string
	found := -1
	err := r.slack.Wait(ctx, func() bool {
		texts = look()
		found = slices.IndexFunc(texts, func(text string) bool { return example.Shows(block, text) })
		return found >= 0
	})
	if err != nil {
		return fmt.Errorf("%w; since the last action, the demo has shown:\n\n%s", err, strings.Join(texts, "\n\n"))
	}
	r.t.Log("\n" + texts[found])
	return nil
}
