// Package failure says whether a step failed and why, in words for people. It examines only the result of the step, and not the
// effect on the cluster.
package failure

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// Cause says why a step failed. The Finding has the level Stop, a Text that can be shown alone, and a Fix if one is known.
type Cause struct {
	model.Finding
	// Reason is a clause like Text, for messages that show step and node already. It is set only if the criterion has an Expect.
	Reason string
	// AtPrompt is true if the command waited for an answer.
	AtPrompt bool
}

// criterion says which results of a step count as a failure.
type criterion struct {
	complete bool          // An output that is cut off is a failure.
	expect   *model.Expect // If this is set, it replaces the rules for kato's output.
	subject  string        // With expect, this names step and node, because a step that didn't run has no result that names them.
	command  string        // Without expect, the text has this command in the place of step and node.
}

var (
	// CleanExit requires that the command ended by itself with status 0, and printed no prompt and no error of kato.
	CleanExit = criterion{}
	// CompleteOutput also requires that the output is complete. Use it for a step whose output is the answer.
	CompleteOutput = criterion{complete: true}
)

// CleanExitOf returns CleanExit, with texts that name a command instead of the step and its node. If command is "", it is CleanExit.
func CleanExitOf(command string) criterion { return criterion{command: command} }

// ExpectationOf requires what the Expect of a step says, or status 0 if it has none. Use it for procedures and hooks, whose
// commands are not kato's.
func ExpectationOf(s model.Step) criterion {
	return criterion{expect: cmp.Or(s.Expect, &model.Expect{}), subject: s.Name + " on " + model.NodeName(s.Node)}
}

// Why says why the result of a step doesn't meet a criterion. failed is false if the result meets it. That doesn't prove that the
// step had its effect: only a new reading of the cluster does.
func Why(r model.Result, required criterion) (why Cause, failed bool) {
	// The step has its own expectation, as in a procedure or a hook, which replaces the rules for kato's output.
	if required.expect != nil {
		return whyUnexpected(r, *required.expect, required.subject)
	}

	text, fix := uncleanExit(r, required.command)
	if text == "" && required.complete {
		text = incompleteOutput(r)
	}
	if text == "" {
		return Cause{}, false
	}

	_, atPrompt := kato.Prompt(r.Output)
	return Cause{Finding: stopFinding(r, text, fix), AtPrompt: atPrompt}, true
}

// whyUnexpected says why the result of a step doesn't meet its Expect, which demands an exit status and perhaps a pattern in the output.
// failed is false if the result meets it. subject names step and node.
// The text begins with subject, unless the Expect has its own text for the failure.
func whyUnexpected(r model.Result, expect model.Expect, subject string) (why Cause, failed bool) {
	reason, unmet := firstUnmet(expect, r)
	if reason == "" {
		return Cause{}, false
	}

	// Else is the Expect's own text for the failure, and reason already contains it.
	if unmet.Else != "" {
		fix := model.Advice{Text: prose.Sentence(unmet.Fix)}
		return Cause{Finding: stopFinding(r, reason, fix), Reason: reason}, true
	}
	return Cause{Finding: stopFinding(r, subject+": "+reason, r.Fix.AsSentence()), Reason: reason}, true
}

// stopFinding returns a finding of the level Stop about the node of a result.
func stopFinding(r model.Result, text string, fix model.Advice) model.Finding {
	return model.Finding{Level: model.Stop, Text: text, Fix: fix, Nodes: []string{r.Node}}
}

// Occurred reports whether the result of a step fails a criterion. Use Why to learn the reason too.
func Occurred(r model.Result, required criterion) bool {
	_, failed := Why(r, required)
	return failed
}

// uncleanExit says why a command didn't end cleanly: kato is missing, or the command hung, failed or printed an error of kato.
// The most specific reason wins. text is "" if it ended cleanly. The text names command, or the step and its node if command is "".
func uncleanExit(r model.Result, command string) (text string, fix model.Advice) {
	subject := cmp.Or(command, r.Step+" on "+model.NodeName(r.Node))
	prompt, atPrompt := kato.Prompt(r.Output)
	complaint := kato.Complaint(r.Output)
	hasExitStatus := r.Trouble == ""
	// Plain hosts have no kato, so a missing command there is another command.
	lacksKato := hasExitStatus && MissingKato(r) && !model.IsHostName(r.Node)

	switch {
	case lacksKato:
		return "kato not found on " + model.NodeName(r.Node),
			model.Advise("Set clusters[].kato in alsbot's config to kato's path on the nodes, e.g. /home/helion/bin/kato. " +
				"If an upgrade was in progress, it may have been interrupted.")
	case atPrompt: // A prompt comes before Trouble, because it explains why the step had to be stopped.
		return subject + " hung at a prompt: " + prompt, PromptFix(prompt)
	case !hasExitStatus:
		return subject + ": " + printed.Printable(r.Trouble, 200), r.Fix.AsSentence()
	case r.Exit != 0 && complaint != "":
		return fmt.Sprintf("%s ended with status %d: %s", subject, r.Exit, complaint), model.Advice{}
	case r.Exit != 0:
		return fmt.Sprintf("%s ended with status %d%s", subject, r.Exit, LastWords(r.Output)), model.Advice{}
	case complaint != "" && command != "":
		return subject + " printed " + complaint, model.Advice{}
	case complaint != "":
		return subject + ": " + complaint, model.Advice{}
	}

	return "", model.Advice{}
}

// incompleteOutput says why the output of a result is incomplete. It returns "" if the output is complete.
func incompleteOutput(r model.Result) string {
	prefix := "the answer from " + model.NodeName(r.Node) + " is incomplete: "
	if r.Cut {
		return prefix + "alsbot reads only the last 1 MiB of it"
	}
	if err := kato.Ended(r.Output); err != nil {
		return prefix + err.Error()
	}
	return ""
}

// firstUnmet checks a command's exit status and output against an Expect, and then against each further Expect in its field Also.
// reason describes the first failure, and is "" if there is none. An Expect may have its own text for a failure, in Else.
// If reason is such a text, unmet is that Expect. Otherwise unmet is the zero value.
func firstUnmet(expect model.Expect, r model.Result) (reason string, unmet model.Expect) {
	lastWords := func() string { return LastWords(r.Output) } // Only a failure needs this reading of the whole output.
	// Not everyone may see this output, so the reason quotes none of it.
	if expect.Private {
		lastWords = func() string { return "" }
		r.Trouble = printed.WithoutQuotations(r.Trouble)
	}

	hasExpectedExit := r.Exit == expect.Exit
	// Else is the step's own text for a failure. If there is a pattern, Else describes only a mismatch, and not a wrong status.
	elseDescribesExit := expect.Else != "" && expect.Match == ""

	switch {
	// A step that didn't run has the zero Result.
	case r.Key == "":
		return "it didn't run", model.Expect{}
	case r.Trouble != "":
		// Trouble says why the step has no exit status, such as a timeout.
		return printed.Printable(r.Trouble, 200), model.Expect{}
	case !hasExpectedExit && !elseDescribesExit:
		return fmt.Sprintf("it ended with status %d%s", r.Exit, lastWords()), model.Expect{}
	case hasExpectedExit && matches(expect, r.Output):
		for _, also := range expect.Also {
			if reason, unmet := firstUnmet(also, r); reason != "" {
				return reason, unmet
			}
		}
		return "", model.Expect{}
	case expect.Else != "":
		return elseText(expect, r), expect
	case r.Cut:
		return fmt.Sprintf("the last 1 MiB of its output doesn't match %q", expect.Match), model.Expect{}
	}

	return fmt.Sprintf("its output doesn't match %q%s", expect.Match, lastWords()), model.Expect{}
}

// elseText returns an Expect's own text for a failure, which is Else, with its placeholders filled in.
// {HERE} becomes the node. {key} becomes the value of a line key=value that the command printed.
func elseText(expect model.Expect, r model.Result) string {
	pairs := []string{"{HERE}", model.NodeName(r.Node)}
	for key, value := range model.KeyValues(r.Output) {
		pairs = append(pairs, "{"+key+"}", printed.QuotedName(value, 100))
	}
	return strings.NewReplacer(pairs...).Replace(expect.Else)
}

// PromptFix says how to keep a command from asking at this prompt.
func PromptFix(prompt string) model.Advice {
	lower := strings.ToLower(prompt)
	switch {
	case strings.Contains(lower, "sudo"):
		return model.Advise(
			"Let the system user use sudo without a password, or set clusters[].user to root and clusters[].run_as to kato's user.")
	case strings.Contains(lower, "password:"), strings.Contains(lower, "passphrase"):
		return model.Advise("To let the core reach every node without a password, type %s.", model.Typed("ssh setup"))
	case strings.Contains(lower, "continue connecting"):
		return model.Advise("Log in once from that node to the other to accept its host key, or add it to the node's known_hosts.")
	}

	return model.Advise("To see what it asks, run the command once by hand on the node.")
}

// LastWords quotes an output as the end of a sentence about a failure, such as one that begins "it ended with status 1".
// It quotes the line why=… that alsbot's scripts print, or else the last line that is no marker of the apt scripts.
func LastWords(out []byte) string {
	if why := printed.Quotation(model.KeyValues(out)["why"], 300); why != "" {
		return ": " + why
	}

	lines := slices.DeleteFunc(printed.Lines(out), model.AptMarker.MatchString)
	lastLine := printed.LastLine([]byte(strings.Join(lines, "\n")))
	return cmp.Or(lastLine, " and printed nothing")
}

// MissingKato reports whether a command ended because the node has no kato. A shell ends with 127 if it can't find a command.
func MissingKato(r model.Result) bool { return r.Exit == 127 || kato.Gone(r.Output) }

// matches reports whether an output matches the pattern of an expectation. An invalid pattern matches nothing.
func matches(expect model.Expect, out []byte) bool {
	pattern, err := regexp.Compile("(?m)" + expect.Match)
	return err == nil && pattern.MatchString(strings.Join(printed.Lines(out), "\n"))
}
