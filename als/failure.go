package als

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"alsbot/als/kato"
)

// failure says why a step failed. The Finding has the level Stop, a Text that can be shown alone, and a Fix if one is known.
type failure struct {
	Finding
	// reason is a clause like Text, for places that show step and node already. It is set only if the criterion has an Expect.
	reason string
}

// criterion says which results of a step count as a failure.
type criterion struct {
	complete bool    // An output that is cut off is a failure.
	expect   *Expect // If this is set, it replaces the rules for kato's output.
	subject  string  // With expect, this names step and node, since a step that didn't run has no result that does.
}

var (
	// cleanExit requires that the command ended by itself with status 0, and printed no prompt and no error of kato.
	cleanExit = criterion{}
	// completeOutput also requires that the output is complete. Use it for a step whose output is the answer.
	completeOutput = criterion{complete: true}
)

// expectationOf requires what the Expect of a step says, or status 0 if it has none. Use it for procedures and hooks, whose
// commands are not kato's.
func expectationOf(s Step) criterion {
	return criterion{expect: cmp.Or(s.Expect, &Expect{}), subject: s.Name + " on " + nodeWords(s.Node)}
}

// whyFailed says why the result of a step doesn't meet a criterion. failed is false if it does. That doesn't prove that the
// step had its effect: only a new reading of the cluster does.
func whyFailed(r Result, by criterion) (f failure, failed bool) {
	if by.expect != nil {
		reason, unmet := by.expect.firstUnmet(r)
		switch {
		case reason == "":
			return failure{}, false
		case unmet.Else != "":
			return failure{Finding{Level: Stop, Text: reason, Fix: Advice{Text: fullSentence(unmet.Fix)}}, reason}, true
		}
		return failure{Finding{Level: Stop, Text: by.subject + ": " + reason, Fix: r.Fix.sentence()}, reason}, true
	}
	text, fix := uncleanExit(r)
	if text == "" && by.complete {
		text = incompleteOutput(r)
	}
	if text == "" {
		return failure{}, false
	}
	return failure{Finding: Finding{Level: Stop, Text: text, Fix: fix}}, true
}

// hasFailed is short for whyFailed where the reason doesn't matter.
func hasFailed(r Result, by criterion) bool {
	_, failed := whyFailed(r, by)
	return failed
}

// uncleanExit has the rules of cleanExit, the most specific first. text is "" if the result meets them.
func uncleanExit(r Result) (text string, fix Advice) {
	subject := r.Step + " on " + nodeWords(r.Node)
	prompt, asks := kato.Prompt(r.Output)
	complaint := kato.Complaint(r.Output)
	switch {
	case r.Trouble == "" && missingKato(r):
		return "kato not found on " + nodeWords(r.Node),
			Advise("Set clusters[].kato in alsbot's config to kato's path on the nodes, e.g. /home/helion/bin/kato. " +
				"If an upgrade was in progress, it may have been interrupted.")
	case asks: // A prompt comes before Trouble, because it explains why the step had to be stopped.
		return subject + " hung at a prompt: " + prompt, promptFix(prompt)
	case r.Trouble != "":
		return subject + ": " + kato.Printable(r.Trouble, 200), r.Fix.sentence()
	case r.Exit != 0 && complaint != "":
		return fmt.Sprintf("%s ended with status %d: %s", subject, r.Exit, complaint), Advice{}
	case r.Exit != 0:
		return fmt.Sprintf("%s ended with status %d%s", subject, r.Exit, lastWords(r.Output)), Advice{}
	case complaint != "":
		return subject + ": " + complaint, Advice{}
	}
	return "", Advice{}
}

// incompleteOutput has the rule that completeOutput adds. It returns "" if the output is complete.
func incompleteOutput(r Result) string {
	err := kato.Ended(r.Output)
	if r.Cut {
		err = errors.New("alsbot reads only the last 1 MiB of it")
	}
	if err == nil {
		return ""
	}
	return "the answer from " + nodeWords(r.Node) + " is incomplete: " + err.Error()
}

var quotations = regexp.MustCompile(`“[^”]*”`)

// firstUnmet has the rules of an Expect. reason is "" if the result meets e and all of e.Also. If reason is the Else of one of
// them, unmet is that one.
func (e Expect) firstUnmet(r Result) (reason string, unmet Expect) {
	last := lastWords(r.Output)
	if e.Private {
		last, r.Trouble = "", quotations.ReplaceAllString(r.Trouble, "“…”")
	}
	switch {
	case r.Key == "":
		return "it didn't run", Expect{}
	case r.Trouble != "":
		return kato.Printable(r.Trouble, 200), Expect{}
	case r.Exit != e.Exit && (e.Else == "" || e.Match != ""):
		return fmt.Sprintf("it ended with status %d%s", r.Exit, last), Expect{}
	case r.Exit == e.Exit && e.matches(r.Output):
		for _, also := range e.Also {
			if reason, unmet := also.firstUnmet(r); reason != "" {
				return reason, unmet
			}
		}
		return "", Expect{}
	case e.Else != "":
		return e.elseText(r), e
	case r.Cut:
		return fmt.Sprintf("the last 1 MiB of its output doesn't match %q", e.Match), Expect{}
	}
	return fmt.Sprintf("its output doesn't match %q%s", e.Match, last), Expect{}
}

// elseText returns Else with the node in place of {HERE}, and the value of each printed key=value line in place of {key}.
func (e Expect) elseText(r Result) string {
	pairs := []string{"{HERE}", nodeWords(r.Node)}
	for key, value := range keyValues(r.Output) {
		pairs = append(pairs, "{"+key+"}", kato.QuotedName(value, 100))
	}
	return strings.NewReplacer(pairs...).Replace(e.Else)
}

// promptFix says how to keep a command from asking at this prompt.
func promptFix(p string) Advice {
	l := strings.ToLower(p)
	switch {
	case strings.Contains(l, "sudo"):
		return Advise("Let the system user use sudo without a password, or set clusters[].user to root and clusters[].run_as to kato's user.")
	case strings.Contains(l, "password:"), strings.Contains(l, "passphrase"):
		return Advise("To let the core reach every node without a password, type %s.", Typed("ssh setup"))
	case strings.Contains(l, "continue connecting"):
		return Advise("Log in once from that node to the other to accept its host key, or add it to the node's known_hosts.")
	}
	return Advise("To see what it asks, run the command once by hand on the node.")
}

// lastWords quotes an output as the end of a sentence: the line why=… that alsbot's scripts print, or else the last line.
func lastWords(out []byte) string {
	if why := kato.Quotation(keyValues(out)["why"], 300); why != "" {
		return ": " + why
	}
	return cmp.Or(kato.LastLine(out), " and printed nothing")
}

// missingKato reports whether a command ended because the node has no kato.
func missingKato(r Result) bool { return r.Exit == 127 || kato.Gone(r.Output) }
