package outbox

import "fmt"

// Texts about approval requests and the file with the whole plan.
const (
	textPlanRefused     = "the plan is too long for the request, and alsbot couldn't post it in the request's thread: %s"
	wholePlanOf         = "The whole plan of run "
	readBeforeApproving = ". Read it before you approve."
	replacesEarlierPlan = " It replaces any earlier plan in this thread."
	slackSilent         = "Slack didn't answer"
	noApprovalChannel   = "no channel is configured for approvals"
)

// Texts about output and files.
const (
	outputPart       = ", part %d of %d"
	outputFile       = "Output of "
	outputCut        = "\n\n[cut: the whole output is %s; to print it, run alsbot output %s]\n\n"
	outputEnds       = ", start and end only"
	outputUnreadable = "The output of run %s couldn't be read on the alsbot host: %v. To see how it ended, type `run %s`."
	outputNotSent    = "The file couldn't be uploaded. To see more, type `output "
	outputEndOnly    = "`. End only: "
	fileOf           = "The file of run %s, %s, SHA-256 %s"
	fileNotSent      = "Couldn't send the file of run %s: %s. The file is at %s."
	filesNeedScope   = "the Slack app lacks the permission im:write, which direct messages need. " +
		"To see what to add, run `alsbot check --connect` on the alsbot host"
)

// textInDirect points a person to an answer that came as a direct message.
const textInDirect = "The answer to `%s` is in a direct message, with its output."

// textNotShown explains to a person why their channel doesn't show a run.
func textNotShown(run, why string) string {
	return fmt.Sprintf("Run `%s` continues, but alsbot can't post in this channel: %s. To see it, type `run %s`.", run, why, run)
}
