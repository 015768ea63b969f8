package builtin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/when"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// This file has what `freeze` and `unfreeze` need for a group, or for many clusters.

// maxListedSingly is how many clusters or runs get a line of their own in an answer.
const maxListedSingly = 3

// operated returns the clusters that the call means, for a command that changes all of them or none. It refuses a person who
// doesn't operate every member of a named group. `@all`, like no name, means all that the person operates.
func (c call) operated(ctx context.Context) (access.Clusters, error) {
	own, err := c.Rights.RequireAnywhere(ctx, c.By, reply.Operator, c.req.Cluster)
	if err != nil || c.req.Group == "" || c.req.Group == config.GroupAll {
		return own, err
	}

	members, _ := c.Config.Group(c.req.Group)
	var mine access.Clusters
	for _, m := range members {
		if own.Has(m.Name) {
			mine = append(mine, m)
		}
	}

	switch len(mine) {
	case len(members):
		return mine, nil
	case 0:
		return nil, access.MissingRole(reply.Operator, c.req.Group)
	}

	one := c.req
	one.Cluster, one.Group = mine[0].Name, ""
	return nil, &model.Refusal{
		Text: fmt.Sprintf("Nothing changed: of @%s, you operate only %s", c.req.Group, report.NameClusters(namesOf(mine))),
		Next: model.Advise("For one cluster, type %s", model.Typed(one.Command()))}
}

func namesOf(clusters access.Clusters) (names []string) {
	for i := range clusters {
		names = append(names, clusters[i].Name)
	}
	return names
}

// sumsUp reports whether the answer speaks of some clusters together, and not of each.
func (c call) sumsUp(on access.Clusters) bool {
	return len(on) > maxListedSingly || len(on) > 1 && c.req.Group != ""
}

// part names some of the clusters that the call means.
func (c call) part(clusters []string) string { return report.NamePart(c.Config, c.req.Group, clusters) }

// freezeChanges is what a call has done to the freezes of one cluster.
type freezeChanges struct {
	in   config.Cluster
	says string // the text for this cluster alone
	// freezes has the freeze that was added, or those that have ended.
	freezes  []report.Freeze
	replaces bool            // the new freeze has replaced an earlier one
	others   []report.Freeze // the other freezes that hold now
}

// where returns the names of the clusters whose news meet a condition.
func where(all []freezeChanges, is func(freezeChanges) bool) (names []string) {
	for _, n := range all {
		if is(n) {
			names = append(names, n.in.Name)
		}
	}
	return names
}

// announce records the news of each cluster in the audit log, and posts it in the cluster's channel. It returns the lines of the
// answer. If sum isn't nil, it writes the answer, and one message for the clusters that share a channel.
func (c call) announce(tx store.Tx, action string, all []freezeChanges, sum func([]freezeChanges) string) (said []string, err error) {
	told := map[string]bool{}
	for _, n := range all {
		said = append(said, n.says)
		err = errors.Join(err, auditlog.Note(tx, auditlog.Entry{By: c.By, Action: action, Cluster: n.in.Name, Detail: n.says}))
		together := slices.DeleteFunc(slices.Clone(all), func(o freezeChanges) bool { return o.in.Channel != n.in.Channel })
		text := n.says

		if sum != nil && len(together) > 1 {
			if told[n.in.Channel] {
				continue
			}
			text = sum(together)
			told[n.in.Channel] = true
		}

		err = errors.Join(err, runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: n.in.Name, Text: text}))
	}

	if sum != nil && len(all) > 1 {
		said = []string{sum(all)}
	}
	return said, err
}

// sumOfFreeze says in a few lines what one new freeze means for several clusters.
func (c call) sumOfFreeze(all []freezeChanges) string {
	f := all[0].freezes[0]
	on := where(all, func(freezeChanges) bool { return true })
	lines := []string{fmt.Sprintf("⛔ %d clusters are %s: %s.", len(on), f, report.NameClusters(on))}
	if c.req.Group != "" && report.IsWholeGroup(c.Config, c.req.Group, on) {
		lines = []string{fmt.Sprintf("⛔ @%s is %s. That is %s.", c.req.Group, f, report.NameClusters(on))}
	}

	byEnd := func(a, b freezeChanges) int { return a.freezes[0].Until.Compare(b.freezes[0].Until) }
	first, last := slices.MinFunc(all, byEnd), slices.MaxFunc(all, byEnd)
	if last.freezes[0].Until.Sub(first.freezes[0].Until) > sameEnd {
		lines = append(lines, fmt.Sprintf("Each cluster uses its own time zone. The freeze ends first on @%s, %s, and last on @%s, %s.",
			first.in.Name, when.Full(first.freezes[0].Until), last.in.Name, when.Full(last.freezes[0].Until)))
	}

	holds := "No change starts, nor does a backup."
	if f.Backups {
		holds = "No change starts, but backups go on."
		strict := func(o report.Freeze) bool { return !o.Backups }
		if some := where(all, func(n freezeChanges) bool { return slices.ContainsFunc(n.others, strict) }); len(some) > 0 {
			holds = "No change starts. Another freeze stops backups on " + c.part(some) + "."
		}
	}

	if some := where(all, func(n freezeChanges) bool { return n.replaces }); len(some) > 0 {
		holds += " This replaces " + f.By + "'s earlier freeze on " + c.part(some) + "."
	}

	outlasted := func(n freezeChanges) bool { return len(n.others) > 0 && n.others[0].Until.After(n.freezes[0].Until) }
	if some := where(all, outlasted); len(some) > 0 {
		holds += " Another freeze lasts longer on " + c.part(some) + "."
	}

	end := model.Request{Operation: "unfreeze", Group: c.req.Group}
	if _, ok := c.Config.Group(config.GroupAll); ok { // Without a name, `unfreeze` would mean only the clusters of its channel.
		end.Group = cmp.Or(end.Group, config.GroupAll)
	}
	if end.Group == config.GroupAll || slices.ContainsFunc(all, func(n freezeChanges) bool { return len(n.others) > 0 }) {
		end.Flags = map[string][]string{"id": {f.ID}}
	}

	return strings.Join(append(lines, fmt.Sprintf("%s To end this freeze, type `%s`.", holds, end.Command())), "\n")
}

// sumOfUnfreeze says which freezes have ended on several clusters, in a line for each freeze, and where another one still holds.
func (c call) sumOfUnfreeze(all []freezeChanges) string {
	var lines []string
	told := map[string]bool{}
	for _, n := range all {
		for _, f := range n.freezes {
			if !told[f.ID] {
				same := func(o report.Freeze) bool { return o.ID == f.ID }
				on := where(all, func(o freezeChanges) bool { return slices.ContainsFunc(o.freezes, same) })
				lines = append(lines, fmt.Sprintf("%s has ended the freeze of %s %s.", c.By.Name(), c.part(on), freezeWords(f)))
			}
			told[f.ID] = true
		}
	}

	if some := where(all, func(n freezeChanges) bool { return len(n.others) > 0 }); len(some) > 0 {
		lines = append(lines, stillFrozenLine(some))
	}
	return strings.Join(lines, "\n")
}

// maxNamedFrozen is how many of the clusters that stay frozen an answer names.
const maxNamedFrozen = 20

func stillFrozenLine(clusters []string) string {
	names := "@" + strings.Join(clusters[:min(len(clusters), maxNamedFrozen)], ", @")
	if more := len(clusters) - maxNamedFrozen; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return "⛔ Still frozen: " + names + ". To see until when, type `clusters`."
}
