package inbox

import (
	"crypto/sha256"
	"encoding/hex"
	"log/slog"
	"time"

	"alsbot/bot/action"
	"alsbot/internal/runs"
)

// Delivery is one thing that a person typed or pressed in Slack. It identifies people by ID only, because anybody can choose any name.
type Delivery struct {
	Kind        Kind
	ID          string // the ID of a trigger, an event or an envelope; it stays the same if Slack repeats the delivery
	Team        string
	Enterprise  string
	InstalledIn string // the workspace for whose app an event is meant; in a shared channel, Team is the channel's workspace
	User        string
	UserTeams   []string // the workspaces that the payload names as the person's
	Channel     string
	ChannelName string // only for KindCommand, and only to be shown
	Thread      string
	Command     string // the slash command, for KindCommand
	Text        string // the text as the person typed it
	encoded     string // the text as Slack sent it, for KindCommand
	Trigger     string // lets the bot open a modal, within three seconds
	Action      string // the action ID of the button, for KindPress
	Value       string
	ResponseURL string
	Received    time.Time
	TS          string // the timestamp of the mention, or of the message on which a shortcut was used
	Mentioned   string // the user ID with whose mention the message begins, or ""
	Direct      bool   // The message is a direct message to the bot, and may have no mention.

	// The remaining fields describe what happens in a modal or on the Home tab.
	Step      FormStep
	ViewID    string
	OnHome    bool   // The view is the Home tab.
	ViewHash  string // identifies the version of the view that the person saw
	Inputs    action.Inputs
	ShownPlan string // the plan that a form showed, as action.ShownPlan encodes it
}

// Kind says what a person did.
type Kind int

// These are the kinds of deliveries.
const (
	KindIgnored  Kind = iota // a delivery that is only acknowledged
	KindCommand              // a slash command
	KindMention              // a message that mentions the bot, or a direct message to it
	KindPress                // a press of a button
	KindDecision             // the submitted modal of a decision; Action and Value are the button's, and Text is the reason
	KindForm                 // something that a person did with a form; Step says what
	KindHome                 // the opening of the Home tab
	KindSuggest              // a search in a form's list; Text is the search text, and Action is the list's block ID
)

// Key identifies what a person typed or pressed in Slack. If Slack sends it a second time, the key is the same.
func (d Delivery) Key() string {
	h := sha256.New()
	for _, field := range []string{d.ID, d.Team, d.User, d.Channel, d.Command, d.Text, d.Action, d.Value} {
		h.Write([]byte(field))
		h.Write([]byte{0})
	}
	return hex.EncodeToString(h.Sum(nil))
}

// Principal returns who sent the delivery.
func (d Delivery) Principal() runs.Principal {
	return runs.Principal{Source: runs.FromSlack, ID: d.User}
}

// FormStep is what a person did with a form.
type FormStep string

// These are the steps of a form: it is opened, an input changes, the inputs are submitted, and the plan is confirmed.
const (
	FormOpen   FormStep = "open"
	FormChange FormStep = "change"
	FormNext   FormStep = "next"
	FormSend   FormStep = "send"
)

// Logger returns a logger that adds the delivery's ID and its sender to each line.
func (d Delivery) Logger(log *slog.Logger) *slog.Logger {
	return log.With("delivery", d.ID, "user", d.User)
}
