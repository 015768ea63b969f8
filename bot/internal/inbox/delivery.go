package inbox

import (
	"crypto/sha256"
	"encoding/hex"
	"time"

	"alsbot/bot/internal/action"
	"alsbot/runs"
)

// Delivery is one thing that Slack delivers: what a person typed or pressed.
// IDs say who it was; names in payloads are no identity.
type Delivery struct {
	Kind        Kind
	ID          string // a trigger, event or envelope; the same on repetition
	Team        string
	Enterprise  string
	User        string
	UserTeams   []string // the workspaces that the payload names as the person's
	Channel     string
	Thread      string
	Command     string // of kindCommand
	Text        string // as typed
	Trigger     string // opens a modal, for three seconds
	Action      string // of kindPress
	Value       string
	ResponseURL string
	Received    time.Time
	TS          string // of the message: a mention, or what a shortcut was used on
	Mentioned   string // the user ID that a mention begins with; "" if it is further on
	Direct      bool   // of kindMention: it is a direct message to the bot, which needn't have a mention

	// Of what happens in a modal, or opens one.
	Step      FormStep
	ViewID    string // its ID
	OnHome    bool   // the view is a Home tab
	ViewHash  string // of the view as the person saw it
	Inputs    action.Inputs
	ShownPlan string // the plan that a form showed; see shownPlan
}

type Kind int

const (
	KindIgnored  Kind = iota // acknowledged, and nothing else
	KindCommand              // a slash command
	KindMention              // a message that mentions the bot, or a direct message to it
	KindPress                // a press of a button
	KindDecision             // a submitted modal of Approve or Reject; action and value are the button's, text is the reason
	KindForm                 // what a person did with a form: see step
	KindHome                 // somebody opened the Home tab
	KindSuggest              // somebody types into a list of a form; text is what, action the block
)

// Key identifies the delivery: a repetition has the same key.
func (d Delivery) Key() string {
	h := sha256.New()
	for _, s := range []string{d.ID, d.Team, d.User, d.Channel, d.Command, d.Text, d.Action, d.Value} {
		h.Write([]byte(s))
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

const (
	FormOpen   FormStep = "open"
	FormChange FormStep = "change"
	FormNext   FormStep = "next"
	FormSend   FormStep = "send"
)
