package bot

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"alsbot/jobs/reply"
	"alsbot/runs"
)

// The action IDs of the buttons about a run. A button's value begins with the run's ID and a blank. It never holds a
// command: alsbot reads from the store what to do. The buttons of a request also carry the start of the plan's digest.
const (
	actionApprove     = "approve"
	actionComment     = "comment" // approves with a comment
	actionReject      = "reject"
	actionReview      = "review" // opens the request in a modal
	actionCancel      = "cancel"
	actionRetry       = "retry"
	actionOutput      = "output"
	actionAcknowledge = "acknowledge"
	actionShare       = "share"
)

// The action IDs of the buttons on the Home tab. A button's value is NoRun and the name of a cluster or a schedule. RunNow
// also carries the digest of the command that was shown, because the config may have changed since.
const (
	actionStatus   = "status"
	actionBackup   = "backup"
	actionRunNow   = "run-now"
	actionPause    = "pause"
	actionContinue = "continue"
)

// The prefixes of action IDs. A suffix follows, because Slack wants each ID to be unique in its block.
const (
	// actionOffer marks a command that a run's verdict suggests. The value is the run's ID and the number of the suggestion.
	actionOffer = "offer-"
	// actionChoice marks a built-in command in an answer. The value holds the command, which is checked as if it was typed.
	actionChoice = "choice-"
	// actionForm marks a button that opens a form. The value holds the command with which the form is filled in.
	actionForm = "form"
)

// The callback IDs of modals.
const (
	callbackApprove = "approve-form"
	callbackReject  = "reject"
	callbackReview  = "review"
	callbackForm    = "form"
	callbackSend    = "form-send" // shows the plan of a form's command
	callbackNote    = "note"
)

// The block IDs of the inputs in the modal of a decision.
const (
	inputWhy  = "why"
	inputName = "name"
)

// The callback IDs of shortcuts.
const (
	shortcutCommand = "command" // is available everywhere
	shortcutAgain   = "again"   // is used on the message of a run
)

// noRun begins the value of a button that is about no run: others rely on a run's
// ID and a blank there.
const noRun = "-"

// digestShown is how much of a plan's digest people and buttons see.
const digestShown = 12

func digestPrefix(d string) string { return d[:min(len(d), digestShown)] }

// buttonValue returns a button's value: the request, and which plan of it.
func buttonValue(run, digest string) string { return run + " " + digestPrefix(digest) }

// commandDigest is by what a button knows the command that stood beside it.
func commandDigest(command string) string {
	sum := sha256.Sum256([]byte(command))
	return digestPrefix(hex.EncodeToString(sum[:]))
}

const shownPrefix = "plan:"

// shownPlan says in a form's metadata which plan it shows.
func shownPlan(r runs.Run) string {
	return fmt.Sprintf("%s%d/%s", shownPrefix, r.Asked.UnixNano(), r.Plan.Digest())
}

func parseShown(text string) (p reply.Shown) {
	stamp, digest, _ := strings.Cut(strings.TrimPrefix(text, shownPrefix), "/")
	if n, err := strconv.ParseInt(stamp, 10, 64); err == nil {
		p = reply.Shown{At: time.Unix(0, n), Digest: digest}
	}
	return p
}

// filled has what is filled in, by block.
type filled map[string][]string

func (f filled) one(block string) string { return strings.TrimSpace(cmp.Or(f[block]...)) }
