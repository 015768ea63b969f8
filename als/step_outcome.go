package als

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"alsbot/als/kato"
)

// How a step ended, in words.

// failedStep returns the first step that failed, and why. It ignores clean-up
// and tolerated steps.
func failedStep(p Plan, rs Results) (Finding, bool) {
	for _, s := range p.Steps {
		r, ok := rs.Find(s.ResultKey(), s.Node)
		if !ok || s.Always || s.Tolerate || r.OK() {
			continue
		}
		if f, bad := trouble(r); bad {
			return f, true
		}
	}
	return Finding{}, false
}

// nothingRead returns the verdict if a step's result is missing or cannot be
// used.
func nothingRead(f Finding) Verdict {
	return Verdict{Outcome: Failed, Summary: fullSentence(f.Text), Next: f.Fix.Or(ReadOutput)}
}

// trouble says why the result of a kato command cannot be used. ok is false if
// nothing is wrong with it, which does not prove success.
func trouble(r Result) (f Finding, ok bool) {
	stop := func(fix Advice, format string, args ...any) (Finding, bool) {
		return Finding{Level: Stop, Text: fmt.Sprintf(format, args...), Fix: fix}, true
	}
	who := nodeWords(r.Node)
	if p, asks := kato.Prompt(r.Output); asks && r.Trouble != "" { // it was stopped while it waited for the answer
		return stop(promptFix(p), "%s on %s hung at a prompt: %s", r.Step, who, p)
	}
	if r.Trouble != "" {
		return stop(r.Fix.sentence(), "%s on %s: %s", r.Step, who, kato.Printable(r.Trouble, 200))
	}
	if missingKato(r) {
		return stop(Advise("Set clusters[].kato in alsbot's config to kato's path on the nodes, e.g. /home/helion/bin/kato. "+
			"If an upgrade was in progress, it may have been interrupted."),
			"kato not found on %s", who)
	}
	if p, asks := kato.Prompt(r.Output); asks {
		return stop(promptFix(p), "%s on %s hung at a prompt: %s", r.Step, who, p)
	}
	said := kato.Complaint(r.Output)
	switch {
	case r.Exit != 0 && said != "":
		return stop(Advice{}, "%s on %s ended with status %d: %s", r.Step, who, r.Exit, said)
	case r.Exit != 0:
		return stop(Advice{}, "%s on %s ended with status %d%s", r.Step, who, r.Exit, lastWords(r.Output))
	case said != "":
		return stop(Advice{}, "%s on %s: %s", r.Step, who, said)
	}
	return Finding{}, false
}

// unread is like trouble for a step whose output is the answer: it is wrong
// too if that is not whole.
func unread(r Result) (f Finding, ok bool) {
	if f, bad := trouble(r); bad {
		return f, true
	}
	err := kato.Ended(r.Output)
	if r.Cut {
		err = errors.New("alsbot reads only the last 1 MiB of it")
	}
	if err != nil {
		return Finding{Level: Stop, Text: "the answer from " + nodeWords(r.Node) + " is incomplete: " + err.Error()}, true
	}
	return Finding{}, false
}

// fixFirst returns what to do next after a step, preceded by how to fix the
// step's own trouble, if known.
func fixFirst(rs Results, step stepID, next Advice) Advice {
	r, _ := rs.find(step, "")
	f, _ := trouble(r)
	return f.Fix.And(next)
}

// promptFix says how to avoid a question.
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

// lastWords returns an output's last line as the end of a sentence.
func lastWords(out []byte) string {
	if why := kato.Quotation(keyValues(out)["why"], 300); why != "" { // one of alsbot's scripts says it
		return ": " + why
	}
	return cmp.Or(kato.LastLine(out), " and printed nothing")
}

// missingKato reports whether a command ended because the node has no kato.
func missingKato(r Result) bool { return r.Exit == 127 || kato.Gone(r.Output) }

var nodeWords = kato.NodeName
