package alert

import (
	"encoding/json"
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

// This file writes the messages of alerts, and sends them.

// PostAlert is the kind of the outbox's rows whose Text is a Message in JSON.
const PostAlert runs.Kind = "alert"

// Message is one message of an alert, or a new form of it.
type Message struct {
	// ID identifies the message. The first message of an alert has the alert's own ID.
	ID string `json:"id,omitempty"`
	// IsEdit is true if the message with that ID was already posted, and is to be changed.
	IsEdit bool `json:"edit,omitempty"`
	// Thread identifies the alert's thread. Opens is true for its first message, and IsLoud for a reply that the channel shows too.
	Thread string `json:"thread"`
	Opens  bool   `json:"opens,omitempty"`
	IsLoud bool   `json:"loud,omitempty"`

	Icon string `json:"icon"`
	// Text contains the sentences about the problem, and ByHand says what to do outside alsbot.
	Text   string `json:"text"`
	ByHand string `json:"by_hand,omitempty"`
	// Was contains the sentences that Text replaced, because they no longer need anybody.
	Was string `json:"was,omitempty"`
	// Steps contains the commands that help, the best first, and Mute is the command that mutes the problems.
	Steps []model.Typed `json:"steps,omitempty"`
	Mute  model.Typed   `json:"mute,omitempty"`
	// MutesUntilSolved is true if that mute ends with the outage.
	MutesUntilSolved bool `json:"mutes_until_solved,omitempty"`
	// Mention contains the IDs of people and groups in Slack.
	Mention []string `json:"mention,omitempty"`

	// IsReminder is true if the text ends with the time since which the problems have lasted.
	IsReminder bool `json:"reminder,omitempty"`
	// A message about an end may name a problem that the outage left behind. Left is that problem's subject,
	// and End is the message's text without the sentence about it.
	Left string `json:"left,omitempty"`
	End  string `json:"end,omitempty"`
}

// MessageIn returns the message of an outbox row of the kind PostAlert.
func MessageIn(row runs.Outgoing) (m Message, err error) {
	err = json.Unmarshal([]byte(row.Text), &m)
	return m, err
}

// String returns the message without buttons and without its icon, as a mail or the log shows it.
func (m Message) String() string {
	if len(m.Steps) == 0 {
		return m.Text
	}
	return m.Text + " " + model.Advise("Next, type %s.", m.Steps[0]).Text
}

const (
	// muteFor is how long the button mutes a problem that is no outage.
	muteFor = "14d"
	// A button mutes at most maxMuted subjects. An alert with more subjects offers the command that lists them instead.
	maxMuted = 10
	maxText  = 700
)

// clusterLabel returns the name by which messages refer to the pass's cluster, or to alsbot itself.
func (f *follower) clusterLabel() string {
	if f.cluster == problemstore.Itself {
		return "alsbot itself"
	}
	return "@" + f.cluster
}

// messageOf returns the message that describes an alert's problems. list contains those problems, and must not be empty.
func (f *follower) messageOf(a *problemstore.Alert, list problem.List) Message {
	lines := list.Lines()
	first := lines[0]
	var clauses []string
	for _, line := range lines {
		clauses = append(clauses, line.Text)
	}

	m := Message{
		Thread: a.Thread,
		Icon:   min(first.Level, problem.NeedsYou).Icon(), // An alert always has at least the icon of a warning.
		Text:   f.clusterLabel() + ": " + printed.Within(problem.Some(clauses), maxText) + ".",
		ByHand: first.ByHand,
	}
	if first.Kind == problem.Unreachable {
		m.Text = f.clusterLabel() + " is " + first.Brief + "."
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

// offerMute gives an alert's message the command that mutes its problems. If there are too many, it offers the command that lists them.
// The mute of an outage ends with that outage, so that people are notified of the next one.
func (f *follower) offerMute(m *Message, list problem.List) {
	var subjects []string
	for _, p := range list.All {
		if p.Kind.CanBeMuted() {
			subjects = append(subjects, p.Subject)
		}
	}
	subjects = prose.Unique(subjects)

	if len(subjects) == 0 {
		return
	}

	cluster := model.Cluster{Name: f.cluster}
	if len(subjects) > maxMuted {
		m.Steps = append(m.Steps, cluster.Command("problems"))
		return
	}

	m.MutesUntilSolved = list.All[0].Level == problem.Urgent
	flags := []string{"--for", muteFor}
	if m.MutesUntilSolved {
		flags = []string{"--until-solved"}
	}

	words := slices.Concat([]string{"mute"}, subjects, flags)
	m.Mute = cluster.Command(words...)
	if f.cluster == problemstore.Itself { // The problems of alsbot itself belong to no cluster.
		m.Mute = model.Typed(strings.Join(words, " "))
	}
}

// postBeginning posts the first message of an alert, and sends it by mail and to webhooks.
// It mentions people only if the message opens a thread, and the problem is urgent.
func (f *follower) postBeginning(a *problemstore.Alert, list problem.List) error {
	m := f.messageOf(a, list)
	// Aloud means that the alert gets a message of its own in the channel, and not a reply in a thread.
	m.Opens = a.Voice == problemstore.Aloud
	if m.Opens && list.All[0].Level == problem.Urgent {
		m.Mention = f.mentions()
	}

	if err := f.postAndFollow(a, m); err != nil {
		return err
	}
	return f.notify(a, list, m)
}

// reminderOf is like messageOf, for problems that people were already notified of. The text also says since when they have lasted.
func (f *follower) reminderOf(a *problemstore.Alert, list problem.List) Message {
	m := f.messageOf(a, list)
	m.IsLoud, m.IsReminder = true, true
	m.Text = strings.TrimSuffix(m.Text, ".") + ", since " + prose.Written(a.Since) + "."
	return m
}

// postReminder posts a reminder of an alert, which takes over from the alert's previous message.
// It also sends the reminder to the targets that got the alert.
func (f *follower) postReminder(a *problemstore.Alert, list problem.List) error {
	if err := f.closeMessage(a, problem.Noted.Icon(), replaced); err != nil {
		return err
	}

	m := f.reminderOf(a, list)
	if err := f.postAndFollow(a, m); err != nil {
		return err
	}
	return f.send(m, a.Sent)
}

// postEnd announces that an alert is over: to the mail recipients and webhooks that got the alert, and in its Slack thread if it has one.
func (f *follower) postEnd(a *problemstore.Alert) error {
	m := f.endOf(a)
	if err := f.send(m, a.Sent); err != nil {
		return err
	}
	if !a.HasThread() {
		return nil
	}

	if err := f.closeMessage(a, model.IconGood, solved); err != nil {
		return err
	}
	if m.Left != "" { // This message needs an edit when the problem that it names is over too.
		return f.postAndFollow(a, m)
	}

	const isSolved = true
	return f.post(m, isSolved)
}

// endOf returns the message about the end of an alert. If a related problem remains, the message adds it after "But",
// such as a host that is back but still drained. It doesn't if it is only a quiet reply in a thread,
// or if alsbot is about to catch up on the missed backup.
func (f *follower) endOf(a *problemstore.Alert) Message {
	m := Message{Thread: a.Thread, IsLoud: a.Voice == problemstore.Aloud, Icon: model.IconGood, Text: f.describeEnd(a)}

	leftBehind := f.problemsLeftBehind(a).Lines()
	isQuietReply := a.HasThread() && !m.IsLoud
	if len(leftBehind) == 0 || isQuietReply || f.IsMakingUp {
		return m
	}

	first := leftBehind[0]
	// These fields allow an edit that removes the added sentence, once that problem is over too.
	m.Left, m.End = first.Subject, m.Text
	m.Icon = model.IconWarn
	m.Text += " But " + printed.Within(first.Text, maxText) + "."
	if first.Next != "" {
		m.Steps = []model.Typed{first.Next}
	}
	return m
}

// describeEnd returns the sentence that says that an alert is over. a.Over says what is true now, such as "web1 came back".
// The sentence claims a recovery only if no urgent problem remains.
func (f *follower) describeEnd(a *problemstore.Alert) string {
	duration := " after " + prose.Duration(max(f.now.Sub(a.Since), 0))
	switch {
	case problem.Kind(a.Kind) == problem.Unreachable:
		return f.clusterLabel() + " is reachable again" + duration + "."
	case isOutage(a) && len(f.List.At(problem.Urgent).All) == 0:
		return f.clusterLabel() + " has recovered" + duration + ": " + a.Over + "."
	case f.cluster == problemstore.Itself:
		return "Solved: " + a.Over + "."
	default:
		return "Solved on " + f.clusterLabel() + ": " + a.Over + "."
	}
}

// isOutage reports whether an alert is about something that a periodic check found down.
func isOutage(a *problemstore.Alert) bool { return problem.Kind(a.Kind).Delivery() == problem.ByCheck }

// problemsLeftBehind returns the problems that still need a person after an alert ended. Those are the problems that were announced
// in the same Slack thread, and after an outage also the drained hosts and the unfinished changes.
func (f *follower) problemsLeftBehind(a *problemstore.Alert) problem.List {
	return f.List.Needy().Where(func(p problem.Problem) bool {
		if other := f.alertOf[p.Subject]; other != nil && other.Thread == a.Thread {
			return true
		}

		isLeftByRun := p.Kind == problem.Drained || p.Kind == problem.Unfinished
		return isOutage(a) && isLeftByRun
	})
}

// mentions returns whom an urgent alert mentions: those that watch.mention names, or else the approvers, or else the operators.
// An alert about a staging cluster mentions nobody.
func (f *follower) mentions() []string {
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

// post puts a message into the outbox: for the cluster's channel, or once for every channel if it is about alsbot itself.
// Without Slack, the outbox leads into the log. isSolved is true for a message that announces the end of an alert.
func (f *follower) post(m Message, isSolved bool) error {
	text, err := json.Marshal(m)
	if err != nil {
		return err
	}

	isAboutAlsbot := f.cluster == problemstore.Itself
	isPostedTo := map[string]bool{}
	for _, c := range f.Config.Clusters {
		isFurtherChannel := isAboutAlsbot && !isPostedTo[c.Channel]
		isAddressed := c.Name == f.cluster || isFurtherChannel
		lacksChannel := f.Config.HasSlack() && c.Channel == ""
		if !isAddressed || lacksChannel {
			continue
		}

		isPostedTo[c.Channel] = true
		row := runs.Outgoing{Kind: PostAlert, Cluster: c.Name, Text: string(text), Solved: isSolved}
		if err := runs.Post(f.tx, row); err != nil {
			return err
		}
	}
	return nil
}
