// Package action names what people can do in Slack. It contains the IDs and values that travel to Slack with a button or a modal
// and come back with a press, and the commands that the buttons stand for. Views write these IDs, and the inbox reads them.
//
// Messages stay in Slack for years, so an ID must never change. In the bot, only commands.go and package label name operations.
package action

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/runs"
	"alsbot/jobs/reply"
)

// The action IDs of the buttons about a run. A button's value begins with the run's ID and a blank. It never holds a
// command: alsbot reads from the store what to do. The buttons of a request also carry the start of the plan's digest.
const (
	Approve     = "approve"
	Comment     = "comment" // approves with a comment
	Reject      = "reject"
	Review      = "review" // opens the request in a modal
	Cancel      = "cancel"
	Retry       = "retry"
	Output      = "output"
	Acknowledge = "acknowledge"
	Share       = "share"
)

// The action IDs of the buttons on the Home tab. A button's value is NoRun and the name of a cluster or a schedule. RunNow
// also carries the digest of the command that was shown, because the config may have changed since.
const (
	Status = "status"
	Backup = "backup"
	RunNow = "run-now"
	Pause  = "pause"
	Resume = "continue"
)

// ChooseCluster is the action ID of the menu on the Home tab. The value of an option is a cluster's name.
const ChooseCluster = "choose-cluster"

// The prefixes of action IDs. A suffix follows, because Slack requires each ID to be unique in its block.
const (
	// OfferPrefix marks a command that a run's verdict suggests. The value is the run's ID and the number of the suggestion.
	OfferPrefix = "offer-"
	// ChoicePrefix marks a built-in command in an answer. The value holds the command, which is checked as if it was typed.
	ChoicePrefix = "choice-"
	// StepPrefix marks the next step of an alert, or a command for one of several clusters.
	// The value holds the command, which is checked as if it was typed.
	StepPrefix = "step-"
	// FormPrefix marks a button that opens a form. The value holds the command with which the form is filled in.
	FormPrefix = "form"
)

// The callback IDs of modals.
const (
	CallbackApprove = "approve-form"
	CallbackReject  = "reject"
	CallbackReview  = "review"
	CallbackForm    = "form"
	CallbackSend    = "form-send" // shows the plan of a form's command
	CallbackNote    = "note"
)

// The block IDs of the inputs in the modal of a decision.
const (
	InputReason = "why"
	InputName   = "name"
)

// The callback IDs of shortcuts.
const (
	ShortcutCommand = "command" // is available everywhere
	ShortcutAgain   = "again"   // is used on the message of a run
)

// NoRun takes the place of the run's ID in the value of a button that isn't about a run.
const NoRun = "-"

// digestPrefixLen is how many characters of a digest are shown to people and stored in buttons.
const digestPrefixLen = 12

// DigestPrefix returns the part of a digest that is shown to people and stored in buttons.
func DigestPrefix(digest string) string { return digest[:min(len(digest), digestPrefixLen)] }

// ButtonValue returns the value of a button that is about one plan of a run.
func ButtonValue(run, digest string) string { return run + " " + DigestPrefix(digest) }

// CommandDigest returns a short digest of a command. With this digest, a press can be refused if the command changed since the button
// was shown.
func CommandDigest(command string) string {
	sum := sha256.Sum256([]byte(command))
	return DigestPrefix(hex.EncodeToString(sum[:]))
}

// ShownPrefix begins every result of ShownPlan.
const ShownPrefix = "plan:"

// ShownPlan encodes, for a form's metadata, which plan the form shows and when that plan was made.
func ShownPlan(r runs.Run) string {
	return fmt.Sprintf("%s%d/%s", ShownPrefix, r.Asked.UnixNano(), r.Plan.Digest())
}

// ParseShown decodes from a form's metadata which plan the form showed, and when that plan was made. The text comes from ShownPlan, and
// has the form "plan:NANOSECONDS/DIGEST". It returns the zero value for any other text.
func ParseShown(text string) reply.ShownPlan {
	timestamp, digest, _ := strings.Cut(strings.TrimPrefix(text, ShownPrefix), "/")
	nanoseconds, err := strconv.ParseInt(timestamp, 10, 64)
	if err != nil {
		return reply.ShownPlan{}
	}
	return reply.ShownPlan{At: time.Unix(0, nanoseconds), Digest: digest}
}

// Inputs contains the values that a person entered in a modal, by block ID.
type Inputs map[string][]string

// First returns the first value of a block that isn't empty, without surrounding blanks, or "" if there is none.
func (in Inputs) First(block string) string { return strings.TrimSpace(cmp.Or(in[block]...)) }
