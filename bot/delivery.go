package bot

import (
	"crypto/sha256"
	"encoding/hex"
	"time"

	"alsbot/runs"
)

// delivery is one thing that Slack delivers: what a person typed or pressed.
// IDs say who it was; names in payloads are no identity.
type delivery struct {
	kind        deliveryKind
	id          string // a trigger, event or envelope; the same on repetition
	team        string
	enterprise  string
	user        string
	home        []string // the workspaces that the payload names as the person's
	channel     string
	thread      string
	command     string // of kindCommand
	text        string // as typed
	trigger     string // opens a modal, for three seconds
	action      string // of kindPress
	value       string
	responseURL string
	came        time.Time
	ts          string // of the message: a mention, or what a shortcut was used on
	mentioned   string // the user ID that a mention begins with; "" if it is further on
	direct      bool   // of kindMention: it is a direct message to the bot, which needn't have a mention

	// Of what happens in a modal, or opens one.
	step   formStep
	view   string // its ID
	onHome bool   // the view is a Home tab
	hash   string // of the view as the person saw it
	values filled
	shown  string // the plan that a form showed; see shownPlan
}

type deliveryKind int

const (
	kindIgnored  deliveryKind = iota // acknowledged, and nothing else
	kindCommand                      // a slash command
	kindMention                      // a message that mentions the bot, or a direct message to it
	kindPress                        // a press of a button
	kindDecision                     // a submitted modal of Approve or Reject; action and value are the button's, text is the reason
	kindForm                         // what a person did with a form: see step
	kindHome                         // somebody opened the Home tab
	kindSuggest                      // somebody types into a list of a form; text is what, action the block
)

// key identifies the delivery: a repetition has the same key.
func (d delivery) key() string {
	h := sha256.New()
	for _, s := range []string{d.id, d.team, d.user, d.channel, d.command, d.text, d.action, d.value} {
		h.Write([]byte(s))
		h.Write([]byte{0})
	}
	return hex.EncodeToString(h.Sum(nil))
}

// principal returns who sent the delivery.
func (d delivery) principal() runs.Principal {
	return runs.Principal{Source: runs.FromSlack, ID: d.user}
}

// formStep is what a person did with a form.
type formStep string

const (
	formOpen   formStep = "open"
	formChange formStep = "change"
	formNext   formStep = "next"
	formSend   formStep = "send"
)
