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

// KeepRules records in the run of a change how many approvals it needs now, so that a reload of the config can't lower that number.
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

// commandsWith names the commands that have each effect. Reads are left out, because no read waits for approval.
var commandsWith = []struct {
	effect model.Effect
	noun   string
}{{model.Change, "ordinary changes"}, {model.Restart, "restarts"}, {model.Destroy, "destructive commands"}}

// describeEffects names the commands that have one of the effects, such as "restarts and destructive commands". It returns "" for none.
func describeEffects(effects []string) string {
	var nouns []string
	for _, c := range commandsWith {
		if slices.Contains(effects, string(c.effect)) {
			nouns = append(nouns, c.noun)
		}
	}
	return english.WordSeries(nouns, "and")
}

// describeApprovals says how many approvals the rules demand and from whom, such as "1 approval from another person, and a reason".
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

// describeRules describes the rules of approval, as the rest of a sentence that begins with "On @prod, ".
func describeRules(rules config.Approval) string {
	text := "changes need no approval."
	if guarded := describeEffects(rules.Effects); guarded != "" {
		text = guarded + " need " + describeApprovals(rules) + "."
	}
	if breakable := describeEffects(rules.BreakGlass); breakable != "" {
		text += " In an emergency, --break-glass works for " + breakable + "."
	}
	return text
}

// maxNamedClusters is how many clusters with the most common rules are named. More of them are only counted.
const maxNamedClusters = 3

// DescribeRules says which rules of approval apply to some clusters, in one line for all those that have the same rules. The line of the
// most common rules comes last.
func (p Rules) DescribeRules(clusters []string) string {
	var texts []string
	namesByText := map[string][]string{}
	for _, name := range clusters {
		text := describeRules(p.Config.ApprovalOf(name))
		if namesByText[text] == nil {
			texts = append(texts, text)
		}
		namesByText[text] = append(namesByText[text], "@"+name)
	}
	slices.SortStableFunc(texts, func(a, b string) int { return len(namesByText[a]) - len(namesByText[b]) })

	var lines []string
	for i, text := range texts {
		names := namesByText[text]
		where := english.WordSeries(names, "and")
		isMostCommon := i == len(texts)-1
		if isMostCommon && len(names) > maxNamedClusters {
			where = fmt.Sprintf("the other %d clusters", len(names))
			if len(texts) == 1 {
				where = fmt.Sprintf("all %d clusters", len(names))
			}
		}
		lines = append(lines, "On "+where+", "+text)
	}

	return strings.Join(lines, "\n")
}
