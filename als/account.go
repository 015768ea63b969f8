package als

import (
	"cmp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"alsbot/als/kato"
	"alsbot/als/state"
)

// account is what a verdict says, as data. Judges and Conclude add to it, and only written turns it into a summary.
//
// A failure has three parts: what is wrong now, what was and wasn't touched, and one next step, which is Verdict.Next.
// All texts are clauses or whole sentences.
type account struct {
	result  string   // what a run has done or found, if nothing is wrong
	wrong   []string // the worst first
	claimed bool     // kato reported success, although wrong[0] is proven
	touched []string
	cause   string   // how the step ended that failed
	log     string   // the last error in the log of a role that fell
	remarks []string // what else people should know, whatever the outcome
}

// wrongMost is how many problems a summary names. The verdict's report has a table of more.
const wrongMost = 3

// written returns the verdict with the summary of its account.
func (v Verdict) written() Verdict {
	a := v.account
	wrong := slices.Clone(a.wrong[:min(len(a.wrong), wrongMost)])
	switch {
	case len(wrong) == 0:
		wrong = []string{a.result}
	case v.Outcome == Unconfirmed, v.Outcome == Waiting && v.Unseen:
		wrong[0] = "Not confirmed: " + lowered(wrong[0])
	case a.claimed:
		wrong[0] = "kato reported success, but " + lowered(wrong[0])
	}
	var sentences []string
	for _, text := range slices.Concat(wrong, a.touched, []string{a.cause, a.log}, a.remarks) {
		if text = strings.TrimSpace(text); text != "" && !strings.ContainsAny(text[len(text)-1:], ".?!") {
			text += "."
		}
		if text != "" && !slices.Contains(sentences, text) {
			sentences = append(sentences, text)
		}
	}
	v.Summary = strings.Join(sentences, " ")
	return v
}

// lowered returns a sentence so that it can continue another. Names of roles, patches and nodes are lower case anyway.
func lowered(sentence string) string {
	first, n := utf8.DecodeRuneInString(sentence)
	return string(unicode.ToLower(first)) + sentence[n:]
}

// accounted returns the verdict with an account, if its judge has only written a summary.
func (v Verdict) accounted() Verdict {
	if v.account.result == "" && len(v.account.wrong) == 0 {
		v.account.result = v.Summary
	}
	return v
}

// remark adds something that people should know to the account. It makes the verdict no good news.
func (v *Verdict) remark(text string, next Advice) {
	v.account.remarks, v.Concern = append(v.account.remarks, text), true
	if v.Outcome == Succeeded {
		v.Next = v.Next.And(next)
	}
}

// WithFinding returns the verdict on a success with a warning of its checks.
func (v Verdict) WithFinding(f Finding) Verdict {
	v.account, v.Next = account{result: v.Summary}, f.Fix.Or(v.Next)
	v.remark(capitalized(f.Text), Advice{})
	v = v.written()
	v.account = account{}
	return v
}

// namesMostShown is how many names a sentence has before it counts the rest.
const namesMostShown = 3

func upToThree(names []string) string {
	if more := len(names) - namesMostShown; more > 1 {
		return allOf(names[:namesMostShown]) + " and " + count(more, "other")
	}
	return allOf(names)
}

// stepFailure says of the first step that failed how it ended, and what to do about that. It also names the other steps that
// failed. bad is false if all steps that ran have ended well.
func stepFailure(p Plan, rs Results) (first Finding, others []string, bad bool) {
	for _, s := range p.Steps {
		r, ran := rs.Find(s.ResultKey(), s.Node)
		f, wrong := whyFailed(r, cleanExit)
		switch {
		case !ran || !wrong:
		case bad && !s.Tolerate: // What a tolerated step has missed, the wants say.
			others = append(others, s.Name)
		case bad:
		case strings.HasPrefix(r.Trouble, "cancelled"): // The run's message says who cancelled it.
			bad = true
		case r.Trouble != "" && !strings.Contains(f.Text, "at a prompt"):
			first, bad = Finding{Text: "The run stopped at “" + s.Name + "”: " + kato.Printable(r.Trouble, 200), Fix: f.Fix}, true
		default:
			subject := r.Step + " on " + nodeWords(r.Node)
			if rest, has := strings.CutPrefix(f.Text, subject); has && s.katoCommand() != "" {
				if f.Text = s.katoCommand() + rest; strings.HasPrefix(rest, ": ") {
					f.Text = s.katoCommand() + " printed" + rest[1:]
				}
			}
			first, bad = Finding{Text: capitalized(f.Text), Fix: f.Fix}, true
		}
	}
	return first, others, bad
}

// katoCommand returns the command of kato that a step runs, such as "kato patch install"; "" if it runs something else.
func (s Step) katoCommand() string {
	if len(s.Argv) < 2 || s.isScript() || s.Argv[0] != "kato" && !strings.HasSuffix(s.Argv[0], "/kato") {
		return ""
	}
	words := 2
	if len(s.Argv) > 2 && slices.Contains([]string{"patch", "data", "node", "role", "config"}, s.Argv[1]) {
		words = 3
	}
	return "kato " + strings.Join(s.Argv[1:words], " ")
}

// katoClaimedSuccess reports whether kato ran, and each of its steps ended with status 0 and without a word of failure.
func katoClaimedSuccess(p Plan, rs Results) (claimed bool) {
	for _, s := range p.Steps {
		if s.katoCommand() == "" {
			continue
		}
		r, ran := rs.Find(s.ResultKey(), s.Node)
		if !ran || hasFailed(r, cleanExit) || kato.TellsOfFailure(r.Output) {
			return false
		}
		claimed = true
	}
	return claimed
}

var probeFallen = stepID{"fallen-log", "read the log of the role that is down"}

// logProbes returns the probe of the log of a role that didn't come up, or none. Conclude quotes the log's last error if it
// gets the result.
func logProbes(v Verdict, c Cluster) []Step {
	on, fell := firstFallen(v.Found.Misses)
	if !fell {
		return nil
	}
	name := cmp.Or(map[string]string{"base": "supervisord", "primary": "supervisord"}[on.Role], on.Role)
	return []Step{probeFallen.probe(c.at(on.Node), script(logsEnd, "alsbot-logs", name, "200")).tolerated().within(supervisedLimit)}
}

// firstFallen returns the first role that should run, and is known not to.
func firstFallen(misses []state.Miss) (roleOn, bool) {
	for _, m := range misses {
		if m.Want.Subject.Kind == factRole && m.Want.Value == "running" && !slices.Contains([]string{"", factSilent, roleAbsent}, m.Found.Value) {
			return roleOn{m.Want.Subject.Name, m.Want.Subject.Node}, true
		}
	}
	return roleOn{}, false
}

// fallenLog quotes the last error that LogProbes has found; "" if there is none.
func fallenLog(rs Results, misses []state.Miss) string {
	r, _ := rs.find(probeFallen, "")
	if on, fell := firstFallen(misses); fell && r.OK() && kato.LastError(r.Output) != "" {
		return "Last error in " + on.Role + "'s log: " + kato.LastError(r.Output)
	}
	return ""
}
