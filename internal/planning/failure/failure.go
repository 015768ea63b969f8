// Package failure says whether a step has failed and why, in words for people. It looks only at the result of the step, and not
// at the effect on the cluster.
package failure

import (
	"cmp"
	"errors"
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
	// Reason is a clause like Text, for places that show step and node already. It is set only if the criterion has an Expect.
	Reason string
	// AtPrompt is true if the command has waited for an answer.
	AtPrompt bool
}

// criterion says which results of a step count as a failure.
type criterion struct {
	complete bool          // An output that is cut off is a failure.
	expect   *model.Expect // If this is set, it replaces the rules for kato's output.
	subject  string        // With expect, this names step and node, since a step that didn't run has no result that does.
	command  string        // Without expect, the text has this command in the place of step and node.
}

var (
	// CleanExit requires that the command ended by itself with status 0, and printed no prompt and no error of kato.
	CleanExit = criterion{}
	// CompleteOutput also requires that the output is complete. Use it for a step whose output is the answer.
	CompleteOutput = criterion{complete: true}
)

// CleanExitOf is CleanExit for a text that names a command, and not the step and its node. command may be "".
func CleanExitOf(command string) criterion { return criterion{command: command} }

// ExpectationOf requires what the Expect of a step says, or status 0 if it has none. Use it for procedures and hooks, whose
// commands are not kato's.
func ExpectationOf(s model.Step) criterion {
	return criterion{expect: cmp.Or(s.Expect, &model.Expect{}), subject: s.Name + " on " + model.NodeName(s.Node)}
}

// Why says why the result of a step doesn't meet a criterion. failed is false if it does. That doesn't prove that the
// step had its effect: only a new reading of the cluster does.
func Why(r model.Result, by criterion) (f Cause, failed bool) {
	stop := func(text string, fix model.Advice) model.Finding {
		return model.Finding{Level: model.Stop, Text: text, Fix: fix, Nodes: []string{r.Node}}
	}
	if by.expect != nil {
		reason, unmet := firstUnmet(*by.expect, r)
		switch {
		case reason == "":
			return Cause{}, false
		case unmet.Else != "":
			fix := model.Advice{Text: prose.Sentence(unmet.Fix)}
			return Cause{Finding: stop(reason, fix), Reason: reason}, true
		}
		return Cause{Finding: stop(by.subject+": "+reason, r.Fix.AsSentence()), Reason: reason}, true
	}

	text, fix := uncleanExit(r, by.command)
	if text == "" && by.complete {
		text = incompleteOutput(r)
	}

	if text == "" {
		return Cause{}, false
	}

	_, asks := kato.Prompt(r.Output)
	return Cause{Finding: stop(text, fix), AtPrompt: asks}, true
}

// Occurred is short for Why where the reason doesn't matter.
func Occurred(r model.Result, by criterion) bool {
	_, failed := Why(r, by)
	return failed
}

// uncleanExit has the rules of CleanExit, the most specific first. text is "" if the result meets them.
func uncleanExit(r model.Result, command string) (text string, fix model.Advice) {
	subject := cmp.Or(command, r.Step+" on "+model.NodeName(r.Node))
	prompt, asks := kato.Prompt(r.Output)
	complaint := kato.Complaint(r.Output)
	switch {
	// Trouble is set if the step has no exit status. Plain hosts have no kato, so a missing command there is another one.
	case r.Trouble == "" && MissingKato(r) && !model.IsHostName(r.Node):
		return "kato not found on " + model.NodeName(r.Node),
			model.Advise("Set clusters[].kato in alsbot's config to kato's path on the nodes, e.g. /home/helion/bin/kato. " +
				"If an upgrade was in progress, it may have been interrupted.")
	case asks: // A prompt comes before Trouble, because it explains why the step had to be stopped.
		return subject + " hung at a prompt: " + prompt, PromptFix(prompt)
	case r.Trouble != "":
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

// incompleteOutput has the rule that CompleteOutput adds. It returns "" if the output is complete.
func incompleteOutput(r model.Result) string {
	err := kato.Ended(r.Output)
	if r.Cut {
		err = errors.New("alsbot reads only the last 1 MiB of it")
	}
	if err == nil {
		return ""
	}
	return "the answer from " + model.NodeName(r.Node) + " is incomplete: " + err.Error()
}

// firstUnmet has the rules of an Expect. reason is "" if the result meets e and all of e.Also. If reason is the Else of one of
// them, unmet is that one.
func firstUnmet(e model.Expect, r model.Result) (reason string, unmet model.Expect) {
	last := LastWords(r.Output)
	// Not everyone may see this output, so the reason quotes none of it.
	if e.Private {
		last = ""
		r.Trouble = printed.WithoutQuotations(r.Trouble)
	}

	switch {
	// A step that didn't run has the zero Result.
	case r.Key == "":
		return "it didn't run", model.Expect{}
	case r.Trouble != "":
		return printed.Printable(r.Trouble, 200), model.Expect{}
	// Else is the step's own text for a failure. If there is a pattern, Else describes only a mismatch, and not a wrong status.
	case r.Exit != e.Exit && (e.Else == "" || e.Match != ""):
		return fmt.Sprintf("it ended with status %d%s", r.Exit, last), model.Expect{}
	case r.Exit == e.Exit && matches(e, r.Output):
		for _, also := range e.Also {
			if reason, unmet := firstUnmet(also, r); reason != "" {
				return reason, unmet
			}
		}
		return "", model.Expect{}
	case e.Else != "":
		return elseText(e, r), e
	case r.Cut:
		return fmt.Sprintf("the last 1 MiB of its output doesn't match %q", e.Match), model.Expect{}
	}

	return fmt.Sprintf("its output doesn't match %q%s", e.Match, last), model.Expect{}
}

// elseText returns Else with the node in place of {HERE}, and the value of each printed key=value line in place of {key}.
func elseText(e model.Expect, r model.Result) string {
	pairs := []string{"{HERE}", model.NodeName(r.Node)}
	for key, value := range model.KeyValues(r.Output) {
		pairs = append(pairs, "{"+key+"}", printed.QuotedName(value, 100))
	}
	return strings.NewReplacer(pairs...).Replace(e.Else)
}

// PromptFix says how to keep a command from asking at this prompt.
func PromptFix(p string) model.Advice {
	l := strings.ToLower(p)
	switch {
	case strings.Contains(l, "sudo"):
		return model.Advise(
			"Let the system user use sudo without a password, or set clusters[].user to root and clusters[].run_as to kato's user.")
	case strings.Contains(l, "password:"), strings.Contains(l, "passphrase"):
		return model.Advise("To let the core reach every node without a password, type %s.", model.Typed("ssh setup"))
	case strings.Contains(l, "continue connecting"):
		return model.Advise("Log in once from that node to the other to accept its host key, or add it to the node's known_hosts.")
	}

	return model.Advise("To see what it asks, run the command once by hand on the node.")
}

// LastWords quotes an output as the end of a sentence: the line why=… that alsbot's scripts print, or else the last line.
func LastWords(out []byte) string {
	if why := printed.Quotation(model.KeyValues(out)["why"], 300); why != "" {
		return ": " + why
	}
	lines := slices.DeleteFunc(printed.Lines(out), model.AptMarker.MatchString)
	return cmp.Or(printed.LastLine([]byte(strings.Join(lines, "\n"))), " and printed nothing")
}

// MissingKato reports whether a command ended because the node has no kato. A shell ends with 127 if it can't find a command.
func MissingKato(r model.Result) bool { return r.Exit == 127 || kato.Gone(r.Output) }

// matches reports whether an output matches the pattern of an expectation. An invalid pattern matches nothing.
func matches(e model.Expect, out []byte) bool {
	pattern, err := regexp.Compile("(?m)" + e.Match)
	return err == nil && pattern.MatchString(strings.Join(printed.Lines(out), "\n"))
}
