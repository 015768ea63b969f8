package alert

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"alsbot/als"
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/internal/planning/configured"
	"alsbot/internal/present/problem"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/runs"
)

// This file words the messages of alerts, and sends them.

// Tell is the kind of the outbox's rows whose Text is a Message in JSON.
const Tell runs.Kind = "alert"

// Message is one message of an alert.
type Message struct {
	// Thread identifies the alert's thread. Opens is true for its first message, and IsLoud for a reply that the channel shows too.
	Thread string `json:"thread"`
	Opens  bool   `json:"opens,omitempty"`
	IsLoud bool   `json:"loud,omitempty"`

	Icon string `json:"icon"`
	// Text has the sentences about the problem, and ByHand says what to do outside alsbot.
	Text   string `json:"text"`
	ByHand string `json:"by_hand,omitempty"`
	// Steps has the commands that help, the best first, and Mute is the command that mutes the problems.
	Steps []model.Typed `json:"steps,omitempty"`
	Mute  model.Typed   `json:"mute,omitempty"`
	// Mention has the IDs of people and groups in Slack.
	Mention []string `json:"mention,omitempty"`
}

// MessageIn returns the message of an outbox row of the kind Tell.
func MessageIn(row runs.Outgoing) (m Message, err error) {
	err = json.Unmarshal([]byte(row.Text), &m)
	return m, err
}

// String returns the message without buttons and without its icon, as a mail or the log has it.
func (m Message) String() string {
	if len(m.Steps) == 0 {
		return m.Text
	}
	return m.Text + " " + model.Advise("Next, type %s.", m.Steps[0]).Text
}

const (
	// MuteFor is how long the button of an alert mutes.
	MuteFor = "14d"
	// A button mutes at most maxMuted subjects. The alert about more leads to their list.
	maxMuted = 10
	maxText  = 700
)

func (f *follower) where() string {
	if f.cluster == problemstore.Itself {
		return "alsbot itself"
	}
	return "@" + f.cluster
}

// messageOf words the problems of an alert.
func (f *follower) messageOf(a *problemstore.Alert, list problem.List) Message {
	lines := list.Lines()
	first := lines[0]
	var clauses, subjects []string
	for _, line := range lines {
		clauses = append(clauses, line.Text)
	}
	m := Message{Thread: a.Thread, Icon: min(first.Level, problem.NeedsYou).Icon(), ByHand: first.ByHand,
		Text: f.where() + ": " + printed.Within(problem.Some(clauses), maxText) + "."}
	if first.Kind == problem.Unreachable {
		m.Text = f.where() + " is " + first.Brief + "."
	}
	m.Text = strings.TrimSpace(m.Text + " " + first.Cause)
	for _, step := range []model.Typed{first.Next, first.Also} {
		switch {
		case step == "":
		case isFrozen(step, list.Facts):
			m.ByHand = "Lift the freeze, or wait for its end. Then type " + step.String() + "."
		default:
			m.Steps = append(m.Steps, step)
		}
	}
	for _, p := range list.All {
		if p.Kind.CanBeMuted() {
			subjects = append(subjects, p.Subject)
		}
	}
	words := append([]string{"mute"}, prose.Unique(subjects)...)
	switch in := (model.Cluster{Name: f.cluster}); {
	case len(words) == 1:
	case len(words) > 1+maxMuted:
		m.Steps = append(m.Steps, in.Command("problems"))
	case f.cluster == problemstore.Itself:
		m.Mute = model.Typed(strings.Join(append(words, "--for", MuteFor), " "))
	default:
		m.Mute = in.Command(append(words, "--for", MuteFor)...)
	}
	return m
}

// isFrozen reports whether a command is one of alsbot's operations that the cluster's freezes refuse.
func isFrozen(command model.Typed, facts problem.Facts) bool {
	if facts.Freeze == "" {
		return false
	}

	req, err := grammar.Parse(string(command), als.Operations)
	op, isKnown := als.Operations.Find(req.Operation)
	isChange := err == nil && isKnown && op.Effect != nil && op.Effect(req) != model.Read
	return isChange && (facts.AreBackupsFrozen || !als.BacksUp(req))
}

func (f *follower) tellBeginning(a *problemstore.Alert, list problem.List) error {
	m := f.messageOf(a, list)
	m.Opens = a.Voice == problemstore.Aloud
	if m.Opens && list.All[0].Level == problem.Urgent {
		m.Mention = f.called()
	}
	return errors.Join(f.post(m, false), f.notify(a, list, m))
}

func (f *follower) tellAgain(a *problemstore.Alert, list problem.List) error {
	m := f.messageOf(a, list)
	m.IsLoud = true
	m.Text = strings.TrimSuffix(m.Text, ".") + ", since " + prose.Written(a.Since) + "."
	return errors.Join(f.post(m, false), f.send(m, a.Sent))
}

// tellEnd says that an alert is over, and names what its cause has left behind, unless alsbot is about to make that up.
func (f *follower) tellEnd(a *problemstore.Alert, isMakingUp bool) error {
	m := Message{Thread: a.Thread, IsLoud: a.Voice == problemstore.Aloud, Icon: model.IconGood}
	lasted := " after " + prose.Duration(max(f.now.Sub(a.Since), 0))
	switch kind := problem.Kind(a.Kind); {
	case kind == problem.Unreachable:
		m.Text = f.where() + " is reachable again" + lasted + "."
	case kind.Telling() == problem.ByCheck && len(f.List.At(problem.Urgent).All) == 0:
		m.Text = f.where() + " has recovered" + lasted + ": " + a.Over + "."
	case f.cluster == problemstore.Itself:
		m.Text = "Solved: " + a.Over + "."
	default:
		m.Text = "Solved on " + f.where() + ": " + a.Over + "."
	}
	left := f.List.Needy().Where(func(p problem.Problem) bool {
		other := f.holding[p.Subject]
		isLeftByRun := p.Kind == problem.Drained || p.Kind == problem.Unfinished
		return other != nil && other.Thread == a.Thread || isLeftByRun && problem.Kind(a.Kind).Telling() == problem.ByCheck
	})
	if lines := left.Lines(); len(lines) > 0 && m.IsLoud && !isMakingUp {
		m.Icon = model.IconWarn
		m.Text += " But " + printed.Within(lines[0].Text, maxText) + "."
		if lines[0].Next != "" {
			m.Steps = []model.Typed{lines[0].Next}
		}
	}
	if !a.HasThread() {
		return f.send(m, a.Sent)
	}
	return errors.Join(f.post(m, true), f.send(m, a.Sent))
}

// called returns whom an urgent alert mentions.
func (f *follower) called() []string {
	c, _ := f.Config.Cluster(f.cluster)
	access := c.AccessOf(f.Config.Access)
	switch {
	case configured.IsStaging(f.Config, c):
		return nil
	case f.Config.Watch.Mention != nil:
		return f.Config.Watch.Mention
	case len(access.Approver) > 0:
		return access.Approver
	}
	return access.Operator
}

// post puts a message into the outbox: for the cluster's channel, or for every channel if it is about alsbot itself.
// Without Slack, the outbox leads into the log.
func (f *follower) post(m Message, isSolved bool) error {
	text, err := json.Marshal(m)
	var channels []string
	for _, c := range f.Config.Clusters {
		isMeant := c.Name == f.cluster || f.cluster == problemstore.Itself && !slices.Contains(channels, c.Channel)
		if isMeant && (c.Channel != "" || !f.Config.HasSlack()) {
			channels = append(channels, c.Channel)
			err = errors.Join(err, runs.Tell(f.tx, runs.Outgoing{Kind: Tell, Cluster: c.Name, Text: string(text), Solved: isSolved}))
		}
	}
	return err
}
