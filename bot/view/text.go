package view

import (
	"cmp"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/present/runview"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
)

// This file contains the texts of the views. They are short, in sentence case and without jargon, and give first the state and then
// what to do. Each state has one icon, and always a word beside it. Sizes are in IEC units, durations look like "4 min", and
// times are in the reader's time zone.

// concernIcon marks a read that found a problem.
const concernIcon = runview.Concern

// urgentIcon marks a problem that needs somebody now.
const urgentIcon = "❌"

// approvalLabel returns the icon and the headline of an approval.
func approvalLabel(state runs.ApprovalState) (icon, headline string) {
	entry := approvalLabels[state]
	return cmp.Or(entry.icon, "•"), cmp.Or(entry.headline, string(state))
}

var approvalLabels = map[runs.ApprovalState]struct{ icon, headline string }{
	runs.ApprovalWaiting:  {"🔐", "Approval needed"},
	runs.ApprovalChecking: {"🔎", "Approved, checking the cluster again"},
	runs.ApprovalGiven:    {"✅", "Approved"},
	runs.ApprovalRejected: {"⛔", "Rejected"},
	runs.ApprovalExpired:  {"⌛", "Expired"},
	runs.ApprovalVoid:     {"♻️", "No longer valid"},
}

// effectText explains an effect to a person who has to decide. onHosts is true for plain hosts, and false for ALS.
func effectText(effect model.Effect, onHosts bool) string {
	if effect == model.Restart && onHosts {
		return "restarts services or hosts"
	}

	switch effect {
	case model.Read:
		return "changes nothing"
	case model.Change:
		return "makes changes"
	case model.Restart:
		return "stops, starts or restarts roles"
	case model.Destroy:
		return "overwrites or discards data"
	}

	return string(effect)
}

// cancelText explains what Cancel does to a run as it is now.
func cancelText(r runs.Run) string {
	switch {
	case r.Verifying():
		return "Its steps have ended and aren't undone. alsbot will only stop verifying them."
	case cancelInRoll(r) != "":
		return cancelInRoll(r)
	case r.State == runs.Running:
		return "alsbot will stop the command on the node. Clean-up steps still run."
	}
	return "The run won't start. If it has just started, alsbot will stop it."
}

// levelIcon returns the icon of a finding's level.
func levelIcon(l model.Level) string {
	if l == model.Stop {
		return "⛔"
	}
	return "⚠️"
}

// digestHint ends a list of runs.
const digestHint = "To see one, type `run ID`; for its output, `output ID`."

// digestTitle is the headline of a digest. It doesn't blame an outage, because the messages may also have waited for Slack's rate
// limit.
func digestTitle(n int) string {
	return prose.Count(n, "run") + " ended while messages had to wait"
}

// These texts say where the details of a short report are.
const (
	wordDetails     = "Details"
	detailsInThread = "Details in thread"
)

// Many buttons and modals share these words.
const (
	wordApprove = "Approve"
	wordReject  = "Reject"
	wordCancel  = "Cancel"
	wordClose   = "Close"
	wordNotNow  = "Not now"
	wordRunNow  = "Run it now"
	wordWhy     = "Why:"
	wordNext    = "Next:"
)

// The texts of a run on a group.
const (
	moreRows        = "… and %d more. To see all, type `output %s`."
	toRetrySequence = "A retry of this run repeats only this cluster. To go on with the others too, type `retry %s`."
)

// The texts of an approval request.
const (
	askReview          = "please review this request."
	stillWaiting       = "🔐 Still waiting for approval: "
	openUntil          = ". Open until "
	approveWithComment = "Approve with a comment"
	approveOn          = "Approve on @"
	rejectRequestOn    = "Reject the request on "
	notApprovableYet   = "⏳ No Approve button yet:"
	keepsTrying        = ". alsbot keeps trying. To see the plan, type `run "
	shortenedFile      = "📄 Shortened here. The whole plan is in the request's thread"
	shortenedSeeRun    = "Shortened here. To see the whole plan, type `run "
	warnedAfter        = "alsbot checked again after the approval. The warnings come from that check."
	replacesRun        = "Replaces run `"
	changedMeanwhile   = "Changed since this was requested: "
	textNoButtons      = "Slack rejected this request's buttons, so no one can approve or reject it. " +
		"To post a new request, type `cancel %s`, then `retry %s`."
)

// The texts of the dialogs in which people confirm something.
const (
	rejectTitle      = "Reject this run?"
	rejectLabel      = "Reason, shown to the requester"
	rejectExample    = "Not before the release is out"
	approveTitle     = "Approve this run?"
	approveLabel     = "Comment, shown on the request"
	approveExample   = "Agreed for tonight"
	nameLabel        = "Cluster name"
	nameHint         = "Type the cluster's name to confirm."
	cancelTitle      = "Cancel this run?"
	cancelYes        = "Cancel the run"
	cancelNo         = "Keep the run"
	cancelFor        = "Cancel run "
	acknowledgeTitle = "Acknowledge this run?"
	acknowledgeText  = "First find out whether its command finished. Acknowledging it lets other changes to the cluster start."
	shareTitle       = "Share this?"
	shareText        = "Everyone in the channel will see it, guests too."
	shareYes         = "Share"
	buttonShare      = "Share in the channel"
	sharedAt         = "Shared later, on "
	checkedAt        = ": alsbot found this on "
)

// The texts of a plan.
const (
	nodesHead = "Nodes:"
)

// The texts of a run's message.
const (
	cancelRequestedBy    = "🚫 Cancellation requested by "
	cancelWhenReachable  = ". alsbot will stop the command when the node is reachable again."
	cancelVerifying      = ". Its steps have ended; alsbot stops verifying them."
	cancelInProgress     = ". alsbot is stopping the command on the node; clean-up steps still run."
	toCancelType         = "To cancel it, type `cancel "
	failedInARow         = "%d runs in a row without success, since run `%s`."
	worksAgain           = "%s Schedule `%s` works again%s, after %s without success."
	approvalRequested    = "Approval requested"
	approvalNotRequested = "Couldn't request approval: "
	runWaits             = ". The run is waiting"
	acknowledgedBy       = "Acknowledged by "
	onCommandLine        = " on the command line"
	stepOf               = "step %d/%d: %s on %s"
	exitUnknown          = "exit status of %q on %s unknown"
	exitStatus           = "exit status %d of %q on %s"
	buttonAcknowledge    = "Acknowledge"
	buttonRetry          = "Retry"
	buttonOutput         = "Output"
)

// The texts of the form.
const (
	formTitle       = "Run a command"
	buttonNext      = "Next"
	formChecks      = "Check the plan"
	mostUsed        = "Most used here"
	formWait        = "Checking the cluster. This takes a few seconds."
	formRefused     = "Can't run this"
	formEffect      = " This command "
	reasonHint      = "Approvers and the audit log see it."
	chooseCommand   = "Choose a command"
	chooseOne       = "Choose one"
	chooseAny       = "Choose any"
	typePart        = "Type part of the name"
	otherSource     = "Or another source"
	otherSourceHint = "A path on the node, or the old core's host name."
	nothingToDo     = "Nothing to do: "
	requestApproval = "Request approval"
)

// listLabels contains the label of each kind of list in the form.
var listLabels = map[model.Named]string{
	model.NamesPatch:       "Patch",
	model.NamesBackup:      "Backup",
	model.NamesSchedule:    "Schedule",
	model.NamesRun:         wordRun,
	model.NamesOpenRun:     wordRun,
	model.NamesUpdate:      wordRun,
	model.NamesImageUpdate: wordRun,
	archives.NamesDump:     "Backup of the database",
}

// The texts of requests with a start time.
const (
	startsOnTime     = "Starts on time"
	approvalThen     = " If that needs approval, alsbot asks for it then."
	ifStillAsPlanned = ", if the cluster is still as planned."
)

// The texts of the Home tab.
const (
	homeNote          = ". Opening this page doesn't check the clusters."
	homeAsOf          = "As of "
	headWaiting       = "Waiting for approval"
	headRunning       = "Running now"
	headClusters      = "Clusters"
	headComing        = "Coming up"
	headRuns          = "Your last runs"
	buttonAskAgain    = "Request again"
	buttonRunAgain    = "Run again"
	buttonShowPlan    = "Show the plan"
	buttonReview      = "Review"
	buttonStatus      = "Status"
	buttonRestore     = "Restore…"
	buttonRehearse    = "Rehearse…"
	buttonBackUp      = "Back up"
	buttonPause       = "Pause"
	buttonResume      = "Resume"
	buttonRunSchedule = "Run now"
	seeApprovals      = ". To see them, type `approvals`."
	seeRuns           = ". To see them, type `runs`."
	seeSchedules      = ". To see them, type `schedule list`."
	seeDaily          = ". To see all, type `daily`."
	seeForm           = ". The form lists all of them."
	unreachableSince  = " is unreachable since "
	lastBackup        = "Last backup: "
	requestTitle      = "Request"
)

// The names of the facts in the file with a whole plan.
const (
	wordRun         = "Run"
	wordCommand     = "Command"
	wordCluster     = "Cluster"
	factRequestedBy = "Requested by"
	wordReason      = "Reason"
	factReplaces    = "Replaces run"
	factChanged     = "What changed"
	factDigest      = "Digest"
)

// These texts follow the command of an upcoming run on the Home tab.
const (
	comingInQueue = ", in the queue"
	comingAsks    = ", will need approval "
)

// textPlanComes explains why a request has no Approve button yet.
const textPlanComes = "the plan is too long for the request, and its file isn't in the request's thread yet"

// outcomeFollows ends the headline of a patch that alsbot undid by itself.
const outcomeFollows = " A later message has the outcome of the undo."

const (
	wordApprovedPlan = "What was approved"
	linkToRun        = "Open the run's message"
	askWhatComesBack = "What is to come back?"
	moreHosts        = "… and %s. To see them, type `status @%s`."
)
