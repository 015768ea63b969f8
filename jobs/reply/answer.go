// Package reply contains the values that pass between the engine and its user interfaces: a command and its answer, a form, a preview
// and the Home page. It has no state and calls nothing, so a view can import it without depending on the engine.
package reply

import (
	"errors"
	"strings"
	"time"

	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// Ask is a command as a person or a schedule gave it.
type Ask struct {
	// Key identifies this delivery. A second Ask with the same key has no effect and gets the same answer.
	Key    string
	By     runs.Principal
	Text   string
	Origin runs.Origin
	// Shown is the plan that a form showed for the command. It is zero if the command didn't come from a form.
	Shown ShownPlan
	// Offered is true if the command comes from a button that a run offered.
	Offered bool
	// Pressed is true if the command comes from any button that starts a run. A press doesn't repeat a request that is still open.
	Pressed bool
	// NeedsConsent makes a restart or a replacement of data that nobody else approves end in a *Question. The engine decides which
	// commands those are, so a mistake of the command line can't start one unasked.
	NeedsConsent bool
}

// ShownPlan identifies the plan of a Preview.
type ShownPlan struct {
	At     time.Time
	Digest string
}

// Answer is the immediate reply to a command. It is stored and sent as JSON under its Go names, so its fields can't be renamed.
type Answer struct {
	Text string // a sentence or a short paragraph, plain text
	// Channels contains the IDs of channels that follow Text. Slack shows each as a link.
	Channels []string `json:",omitempty"`
	Pre      string   // several lines, monospace, plain text; may be empty
	// Table contains the rows of Pre if Pre is a table. The first row contains the headings.
	Table [][]string `json:",omitempty"`
	// Screen is what people get in the place of Text and Pre, as in a verdict.
	Screen []model.Line `json:",omitempty"`
	Run    string       // ID of the run that the command created, if any
	Bad    bool         // the command was refused
	// AtWork is the ID of the run that the answer describes, if that run is still at work. The command line can then follow it.
	AtWork string `json:",omitempty"`
	// Why and Next are the parts of a refusal's Text that give its cause, and say what to do. Not every refusal has them.
	Why  string `json:",omitempty"`
	Next string `json:",omitempty"`
	// Input names the part of a refused command that is wrong, if that is known.
	Input model.Input `json:"-"`
	// Forms are commands that may help the person. Slack shows each as a button that opens a filled form.
	Forms []Filled `json:",omitempty"`
	// Buttons are commands that the person may choose. Slack shows each as a button that sends the command at once.
	Buttons []Filled `json:",omitempty"`
	// Groups list commands, each with a short summary.
	Groups []grammar.HelpGroup `json:",omitempty"`
	// Clusters is the short form of a Table with many clusters. Slack shows it in place of the table.
	Clusters []report.Row `json:"-"`
	// Small is a line of small print.
	Small string `json:",omitempty"`
	// Form is the command as far as it was given, if only an argument is missing.
	Form *model.Request `json:",omitempty"`
	// Changes is the request for a list of changes, which the command line then fetches, because it may be too long for an answer.
	Changes *model.Request `json:",omitempty"`
	// Follows is true if a message with the same news, such as the run's own, follows at once
	// where the command was typed, so that Slack needs no answer.
	Follows bool `json:"-"`
	// Public is true when the channel should see the answer, not only the person who asked.
	Public bool
	// Private is true when only the person who asked may see the answer, even to a mention.
	Private bool `json:"-"`
}

// Filled is a command for a form or a button.
type Filled struct{ Label, Command string }

// TimeLayout is how answers show a time.
const TimeLayout = "2006-01-02 15:04 MST"

// OneLine returns typed text as one line without invisible characters, cut to the length of a reason.
func OneLine(text string) string {
	text = strings.Map(func(r rune) rune {
		if prose.Invisible(r) {
			return ' '
		}
		return r
	}, text)
	text = strings.Join(strings.Fields(text), " ")
	return strings.ToValidUTF8(text[:min(len(text), grammar.MaxReason)], "")
}

// Refused turns a refusal or an unknown run ID into an answer. Any other error is alsbot's own, and is returned as it is.
func Refused(err error) (Answer, error) {
	if refusal, isRefusal := errors.AsType[*model.Refusal](err); isRefusal {
		var forms []Filled
		for _, command := range refusal.Next.Offers {
			forms = append(forms, Filled{Label: command, Command: command})
		}
		return Answer{Text: refusal.Error(), Why: refusal.Text, Next: refusal.Next.Text, Input: refusal.Input, Bad: true, Forms: forms}, nil
	}
	if notFound, isNotFound := errors.AsType[*runs.NotFoundError](err); isNotFound {
		return Answer{Text: notFound.Error(), Bad: true}, nil
	}

	return Answer{}, err
}
