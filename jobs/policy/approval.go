package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
)

// ApprovalFor returns the rules of approval for a run: the present rules of its cluster, but never fewer approvals than at its request.
func (p Rules) ApprovalFor(r runs.Run) config.Approval {
	rules := p.Config.ApprovalOf(r.Request.Cluster)
	rules.Quorum = max(rules.Quorum, r.Quorum)
	return rules
}

// KeepRules records in a change how many approvals it needs now, so that a reload can't lower that number.
func (p Rules) KeepRules(r *runs.Run) {
	if !ReadOnly(*r) && p.NeedsApproval(*r) {
		r.Quorum = p.ApprovalFor(*r).Quorum
	}
}

// DescribeNeeds returns a sentence that says which approvals the command of a dry run would need.
func (p Rules) DescribeNeeds(r runs.Run) string {
	on := "On @" + r.Request.Cluster
	switch {
	case r.Effect == model.Read || !p.Guards(r.Request, r.Effect):
		return on + " it needs no approval."
	case p.breaksGlass(r):
		return on + " it starts without approval, because of --break-glass."
	}
	return on + " it needs " + describeApprovals(p.ApprovalFor(r)) + "."
}

// commandsWith names the commands that have an effect. Reads are left out, because no read waits for approval.
var commandsWith = []struct {
	effect model.Effect
	noun   string
}{{model.Change, "ordinary changes"}, {model.Restart, "restarts"}, {model.Destroy, "destructive commands"}}

func describeEffects(effects []string) string {
	var nouns []string
	for _, c := range commandsWith {
		if slices.Contains(effects, string(c.effect)) {
			nouns = append(nouns, c.noun)
		}
	}
	return english.WordSeries(nouns, "and")
}

func describeApprovals(rules config.Approval) string {
	text := english.Plural(rules.Quorum, "approval", "")
	if rules.Self {
		text += " (the requester's own counts)"
	} else {
		text += " from " + english.PluralWord(rules.Quorum, "another person", "other people")
	}
	if rules.Reason {
		text += ", and a reason"
	}
	return text
}

// describeRules returns the rest of a sentence that begins with "On @prod, ".
func describeRules(rules config.Approval) string {
	text := "changes need no approval."
	if guarded := describeEffects(rules.Effects); guarded != "" {
		text = guarded + " need " + describeApprovals(rules) + "."
	}
	if glass := describeEffects(rules.BreakGlass); glass != "" {
		text += " In an emergency, --break-glass works for " + glass + "."
	}
	return text
}

// mostNamed is how many clusters with the most common rules are named. More of them are only counted.
const mostNamed = 3

// DescribeRules says which rules of approval apply to some clusters, in one line for all those that have the same.
func (p Rules) DescribeRules(clusters []string) string {
	var rules []string
	names := map[string][]string{}
	for _, name := range clusters {
		text := describeRules(p.Config.ApprovalOf(name))
		if names[text] == nil {
			rules = append(rules, text)
		}
		names[text] = append(names[text], "@"+name)
	}

	slices.SortStableFunc(rules, func(a, b string) int { return len(names[a]) - len(names[b]) })
	var lines []string
	for i, text := range rules {
		where := english.WordSeries(names[text], "and")
		if n := len(names[text]); n > mostNamed && len(rules) == 1 {
			where = fmt.Sprintf("all %d clusters", n)
		} else if n > mostNamed && i == len(rules)-1 {
			where = fmt.Sprintf("the other %d clusters", n)
		}
		lines = append(lines, "On "+where+", "+text)
	}

	return strings.Join(lines, "\n")
}
