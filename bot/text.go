package bot

// These texts say why alsbot didn't do something. Each ends with what to do next.
const (
	textOtherWorkspace = "Nothing changed: alsbot takes commands only in its own workspace. Switch to that workspace, then try again."
	textStranger       = "Nothing changed: you belong to another organization (Slack Connect). " +
		"alsbot takes commands and decisions only from full members of its own workspace. Ask one of them."
	textPersonUnknown   = "Nothing started: Slack didn't say which workspace you belong to. Try again in a minute."
	textTooMany         = "Nothing changed: you pressed buttons too often. Wait a minute, then press again."
	textTooManyMentions = "Nothing started: you mentioned alsbot too often. Wait a minute, then try again."
	textNoCommand       = "Nothing started. To give alsbot a command, begin your message with its mention, or type `%s status`."
	textLateMention     = "Nothing changed: you wrote this at %s, and Slack delivered it only now. If you still want it, write it again."
	textNotIdentified   = "Nothing started: Slack hasn't told alsbot yet which workspace it belongs to. Try again in a minute."
	textOtherCommand    = "Nothing started: alsbot uses another slash command here. " +
		"Ask your alsbot admin which one, or see `slack.command` in its config."
	textSetUp = "Nothing changed: alsbot is set up already, and takes no code. To see your access, type `%s whoami`. " +
		"Your alsbot admin can add people under `access` in the config."
	textUnknownButton = "alsbot doesn't know this button. It may come from an older version: type the command instead."
	textStaleButton   = "Nothing was decided: this request has changed. Use the buttons on its current message."
	textOldSchedule   = "Nothing started: schedule %s has changed in alsbot's config since this page was shown. " +
		"To see it, type `schedule list`."
	textNoForm    = "The form couldn't be opened. Try again, or type the command; `help` lists all commands."
	textNotShared = "Nothing was shared: other organizations can see this channel, or Slack didn't say whether they can. " +
		"To share it anyway, copy the text."
	textOtherName  = "This name doesn't match the request's cluster."
	textNoDecision = "Nothing was decided. If no form has opened, press the button again."
	textNoPlan     = "The form was closed before its plan was ready. Nothing started."
)

// textTypeCommands goes above the help that answers plain text in the Messages tab.
const textTypeCommands = "Nothing started. Begin a command with `%[1]s`, as in `%[1]s status`.\n"

// textInternalError is the answer if alsbot itself failed. id identifies the error in the log.
func textInternalError(id string) string {
	return "alsbot had an internal error and can't tell whether it accepted this. To check, type `runs`, then try again. " +
		"If it keeps failing, give your alsbot admin this number: " + id + "."
}

// textNoStore is the answer if etcd didn't answer in time. id identifies the error in the log.
func textNoStore(id string) string {
	return "alsbot's store, etcd, didn't answer, so alsbot can't tell whether it accepted this. Runs in progress continue. " +
		"In a minute, type `runs` to check, then try again. In alsbot's log, this has the number " + id + "."
}
