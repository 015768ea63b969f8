package alert

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"alsbot/internal/health/problem"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file words the messages of alerts, and sends them.

// PostAlert is the kind of the outbox's rows whose Text is a Message in JSON.
const PostAlert runs.Kind = "alert"

// Message is one message of an alert, or a new form of it.
type Message struct {
	// ID identifies the message. That of an alert's first one is the alert's own.
	ID string `json:"id,omitempty"`
	// IsEdit is true if the message with that ID has been posted, and is to be changed.
	IsEdit bool `json:"edit,omitempty"`
	// Thread identifies the alert's thread. Opens is true for its first message, and IsLoud for a reply that the channel shows too.
	Thread string `json:"thread"`
	Opens  bool   `json:"opens,omitempty"`
	IsLoud bool   `json:"loud,omitempty"`

	Icon string `json:"icon"`
	// Text has the sentences about the problem, and ByHand says what to do outside alsbot.
	Text   string `json:"text"`
	ByHand string `json:"by_hand,omitempty"`
	// Was has the sentences that Text has replaced, because they call for nobody any more.
	Was string `json:"was,omitempty"`
	// Steps has the commands that help, the best first, and Mute is the command that mutes the problems.
	Steps []model.Typed `json:"steps,omitempty"`
	Mute  model.Typed   `json:"mute,omitempty"`
	// MutesUntilSolved is true if that mute ends with the outage.
	MutesUntilSolved bool `json:"mutes_until_solved,omitempty"`
	// Mention has the IDs of people and groups in Slack.
	Mention []string `json:"mention,omitempty"`

	// IsReminder is true if the text ends with the time since which the problems have lasted.
	IsReminder bool `json:"reminder,omitempty"`
	// Left is the subject that the message about an end names as left behind, and End is its text without that.
	Left string `json:"left,omitempty"`
	End  string `json:"end,omitempty"`
}

// MessageIn returns the message of an outbox row of the kind PostAlert.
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
	// muteFor is how long the button mutes a problem that is no outage.
	muteFor = "14d"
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
	var clauses []string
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
		if step != "" {
			m.Steps = append(m.Steps, step)
		}
	}
	f.offerMute(&m, list)
	return m
}

// offerMute gives a message the command that mutes its problems. The mute of an outage ends with it, so that the next one calls again.
func (f *follower) offerMute(m *Message, list problem.List) {
	var subjects []string
	for _, p := range list.All {
		if p.Kind.CanBeMuted() {
			subjects = append(subjects, p.Subject)
		}
	}
	subjects = prose.Unique(subjects)

	in := model.Cluster{Name: f.cluster}
	if len(subjects) > maxMuted {
		m.Steps = append(m.Steps, in.Command("problems"))
	}
	if len(subjects) == 0 || len(subjects) > maxMuted {
		return
	}

	end := []string{"--for", muteFor}
	if m.MutesUntilSolved = list.All[0].Level == problem.Urgent; m.MutesUntilSolved {
		end = []string{"--until-solved"}
	}

	words := slices.Concat([]string{"mute"}, subjects, end)
	m.Mute = in.Command(words...)
	if f.cluster == problemstore.Itself {
		m.Mute = model.Typed(strings.Join(words, " "))
	}
}

func (f *follower) postBeginning(a *problemstore.Alert, list problem.List) error {
	m := f.messageOf(a, list)
	m.Opens = a.Voice == problemstore.Aloud
	if m.Opens && list.All[0].Level == problem.Urgent {
		m.Mention = f.called()
	}

	if err := f.postAndFollow(a, m); err != nil {
		return err
	}
	return f.notify(a, list, m)
}

// reminderOf is messageOf for problems of which people have heard before.
func (f *follower) reminderOf(a *problemstore.Alert, list problem.List) Message {
	m := f.messageOf(a, list)
	m.IsLoud, m.IsReminder = true, true
	m.Text = strings.TrimSuffix(m.Text, ".") + ", since " + prose.Written(a.Since) + "."
	return m
}

func (f *follower) postAgain(a *problemstore.Alert, list problem.List) error {
	if err := f.close(a, problem.Noted.Icon(), replaced); err != nil {
		return err
	}

	m := f.reminderOf(a, list)
	if err := f.postAndFollow(a, m); err != nil {
		return err
	}
	return f.send(m, a.Sent)
}

// postEnd says that an alert is over.
func (f *follower) postEnd(a *problemstore.Alert) error {
	m := f.endOf(a)
	if err := f.send(m, a.Sent); err != nil || !a.HasThread() {
		return err
	}

	if err := f.close(a, model.IconGood, solved); err != nil {
		return err
	}
	if m.Left != "" {
		return f.postAndFollow(a, m)
	}
	return f.post(m, true)
}

// endOf words the end of an alert. It names what its cause has left behind, unless alsbot is about to make that up.
func (f *follower) endOf(a *problemstore.Alert) Message {
	m := Message{Thread: a.Thread, IsLoud: a.Voice == problemstore.Aloud, Icon: model.IconGood}
	kind := problem.Kind(a.Kind)
	wasOutage := kind.Delivery() == problem.ByCheck
	lasted := " after " + prose.Duration(max(f.now.Sub(a.Since), 0))

	switch {
	case kind == problem.Unreachable:
		m.Text = f.where() + " is reachable again" + lasted + "."
	case wasOutage && len(f.List.At(problem.Urgent).All) == 0:
		m.Text = f.where() + " has recovered" + lasted + ": " + a.Over + "."
	case f.cluster == problemstore.Itself:
		m.Text = "Solved: " + a.Over + "."
	default:
		m.Text = "Solved on " + f.where() + ": " + a.Over + "."
	}

	left := f.List.Needy().Where(func(p problem.Problem) bool {
		other := f.holding[p.Subject]
		isInThread := other != nil && other.Thread == a.Thread
		isLeftByRun := wasOutage && (p.Kind == problem.Drained || p.Kind == problem.Unfinished)
		return isInThread || isLeftByRun
	}).Lines()
	isHeardAlone := m.IsLoud || !a.HasThread()
	if len(left) == 0 || !isHeardAlone || f.IsMakingUp {
		return m
	}

	m.Left, m.End = left[0].Subject, m.Text
	m.Icon = model.IconWarn
	m.Text += " But " + printed.Within(left[0].Text, maxText) + "."
	if left[0].Next != "" {
		m.Steps = []model.Typed{left[0].Next}
	}
	return m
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
			err = errors.Join(err, runs.Post(f.tx, runs.Outgoing{Kind: PostAlert, Cluster: c.Name, Text: string(text), Solved: isSolved}))
		}
	}
	return err
}
