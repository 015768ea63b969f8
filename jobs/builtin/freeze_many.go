package builtin

import (
	"cmp"
	"context"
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

// This file contains what `freeze` and `unfreeze` need for a group, or for many clusters.

// maxListedSingly is how many clusters or runs get a line of their own in an answer.
const maxListedSingly = 3

// operated returns the clusters for a command such as `freeze` or `mute`, which changes all of them or none. It refuses a person who
// isn't an operator of every cluster of a named group. `@all`, like no name, means all clusters that the person operates.
func (c call) operated(ctx context.Context) (access.Clusters, error) {
	operated, err := c.Rights.RequireAnywhere(ctx, c.By, reply.Operator, c.req.Cluster)
	if err != nil {
		return operated, err
	}
	if c.req.Group == "" || c.req.Group == config.GroupAll {
		return operated, nil
	}

	members, _ := c.Config.Group(c.req.Group)
	var operatedMembers access.Clusters
	for _, member := range members {
		if operated.Has(member.Name) {
			operatedMembers = append(operatedMembers, member)
		}
	}

	switch len(operatedMembers) {
	case len(members):
		return operatedMembers, nil
	case 0:
		return nil, access.MissingRole(reply.Operator, c.req.Group)
	}

	example := c.req
	example.Cluster, example.Group = operatedMembers[0].Name, ""
	return nil, &model.Refusal{
		Text: fmt.Sprintf("Nothing changed: of @%s, you operate only %s", c.req.Group, report.NameClusters(namesOf(operatedMembers))),
		Next: model.Advise("For one cluster, type %s", model.Typed(example.Command()))}
}

func namesOf(clusters access.Clusters) (names []string) {
	for i := range clusters {
		names = append(names, clusters[i].Name)
	}
	return names
}

// needsSummary reports whether the answer describes the clusters together, and not each by itself.
func (c call) needsSummary(clusters access.Clusters) bool {
	isGroupOfSeveral := c.req.Group != "" && len(clusters) > 1
	return isGroupOfSeveral || len(clusters) > maxListedSingly
}

// namePart returns a short name for some of the clusters that the call means, such as the name of their group.
func (c call) namePart(clusters []string) string {
	return report.NamePart(c.Config, c.req.Group, clusters)
}

// freezeChanges is what a call did to the freezes of one cluster.
type freezeChanges struct {
	cluster config.Cluster
	text    string // the text for this cluster alone
	// freezes contains the freeze that was added, or the freezes that ended.
	freezes  []report.Freeze
	replaces bool            // the new freeze replaced an earlier one
	others   []report.Freeze // the other freezes that apply now, the longest first
}

// hasOthers reports whether another freeze applies to the cluster.
func (change freezeChanges) hasOthers() bool { return len(change.others) > 0 }

// clustersWhere returns the names of the clusters whose changes meet a condition.
func clustersWhere(changes []freezeChanges, matches func(freezeChanges) bool) (names []string) {
	for _, change := range changes {
		if matches(change) {
			names = append(names, change.cluster.Name)
		}
	}
	return names
}

// announcement contains the lines about added or ended freezes.
type announcement struct {
	lines []string
	// isPostedHere is true if the channel in which the command was typed gets all that news as a message.
	isPostedHere bool
}

// answer returns the answer with the announcement between some other lines. It doesn't repeat what the channel is about to read.
func (a announcement) answer(before, after []string) reply.Answer {
	others := slices.Concat(before, after)
	if a.isPostedHere && len(others) > 0 {
		return reply.Answer{Text: strings.Join(others, "\n")}
	}
	return reply.Answer{Text: strings.Join(slices.Concat(before, a.lines, after), "\n"), Follows: a.isPostedHere}
}

// announce writes each cluster's added or ended freezes to the audit log, and posts them in the cluster's channel. action is "frozen" or
// "unfrozen". It returns the lines of the answer. If summarize isn't nil, it writes the answer, and one message for all clusters that
// share a channel.
func (c call) announce(tx store.Tx, action string, changes []freezeChanges, summarize func([]freezeChanges) string) (announcement, error) {
	changesByChannel := map[string][]freezeChanges{}
	for _, change := range changes {
		changesByChannel[change.cluster.Channel] = append(changesByChannel[change.cluster.Channel], change)
	}

	var lines []string
	hasSummary := map[string]bool{} // by channel
	for _, change := range changes {
		lines = append(lines, change.text)
		if err := auditlog.Note(tx, auditlog.Entry{By: c.By, Action: action, Cluster: change.cluster.Name, Detail: change.text}); err != nil {
			return announcement{}, err
		}

		text := change.text
		channel := change.cluster.Channel
		if summarize != nil && len(changesByChannel[channel]) > 1 {
			if hasSummary[channel] {
				continue
			}
			text = summarize(changesByChannel[channel])
			hasSummary[channel] = true
		}
		if err := runs.Post(tx, runs.Outgoing{Kind: runs.PostChannel, Cluster: change.cluster.Name, Text: text}); err != nil {
			return announcement{}, err
		}
	}

	if summarize != nil && len(changes) > 1 {
		lines = []string{summarize(changes)}
	}
	isPostedHere := len(changesByChannel) == 1 && c.isTypedIn(changes[0].cluster.Channel)
	return announcement{lines: lines, isPostedHere: isPostedHere}, nil
}

// summarizeFreeze says in a few lines what one new freeze means for several clusters.
func (c call) summarizeFreeze(changes []freezeChanges) string {
	added := changes[0].freezes[0]
	frozen := clustersWhere(changes, func(freezeChanges) bool { return true })
	lines := []string{fmt.Sprintf("⛔ %d clusters are %s: %s.", len(frozen), added, report.NameClusters(frozen))}
	if c.req.Group != "" && report.IsWholeGroup(c.Config, c.req.Group, frozen) {
		lines = []string{fmt.Sprintf("⛔ @%s is %s. That is %s.", c.req.Group, added, report.NameClusters(frozen))}
	}

	byEnd := func(a, b freezeChanges) int { return a.freezes[0].Until.Compare(b.freezes[0].Until) }
	first, last := slices.MinFunc(changes, byEnd), slices.MaxFunc(changes, byEnd)
	if last.freezes[0].Until.Sub(first.freezes[0].Until) > sameEnd {
		lines = append(lines, fmt.Sprintf("Each cluster uses its own time zone. The freeze ends first on @%s, %s, and last on @%s, %s.",
			first.cluster.Name, when.Full(first.freezes[0].Until), last.cluster.Name, when.Full(last.freezes[0].Until)))
	}

	unfreeze := model.Request{Operation: "unfreeze", Group: c.req.Group}
	if _, ok := c.Config.Group(config.GroupAll); ok { // Without a name, `unfreeze` would mean only the clusters of its channel.
		unfreeze.Group = cmp.Or(unfreeze.Group, config.GroupAll)
	}
	if unfreeze.Group == config.GroupAll || slices.ContainsFunc(changes, freezeChanges.hasOthers) {
		unfreeze.Flags = map[string][]string{"id": {added.ID}} // Without the ID, the command could end other freezes too.
	}

	lines = append(lines, fmt.Sprintf("%s To end this freeze, type `%s`.", c.summarizeFreezeEffect(added, changes), unfreeze.Command()))
	return strings.Join(lines, "\n")
}

// summarizeFreezeEffect says what a freeze that was added to several clusters stops, and on which of them other freezes matter.
func (c call) summarizeFreezeEffect(added report.Freeze, changes []freezeChanges) string {
	text := "No change starts, nor does a backup."
	// The added freeze lets backups go on.
	if added.Backups {
		text = "No change starts, but backups go on."
		withoutBackups := clustersWhere(changes, func(change freezeChanges) bool { return slices.ContainsFunc(change.others, stopsBackups) })
		if len(withoutBackups) > 0 {
			text = "No change starts. Another freeze stops backups on " + c.namePart(withoutBackups) + "."
		}
	}

	replaced := clustersWhere(changes, func(change freezeChanges) bool { return change.replaces })
	if len(replaced) > 0 {
		text += " This replaces " + added.By + "'s earlier freeze on " + c.namePart(replaced) + "."
	}

	frozenLonger := clustersWhere(changes, func(change freezeChanges) bool {
		// others begins with the longest other freeze, and freezes[0] is the added one.
		return change.hasOthers() && change.others[0].Until.After(change.freezes[0].Until)
	})
	if len(frozenLonger) > 0 {
		text += " Another freeze lasts longer on " + c.namePart(frozenLonger) + "."
	}
	return text
}

// summarizeUnfreeze says which freezes ended on several clusters, in a line for each freeze, and where another freeze still applies.
func (c call) summarizeUnfreeze(changes []freezeChanges) string {
	var lines []string
	isListed := map[string]bool{} // by the ID of the freeze
	for _, change := range changes {
		for _, ended := range change.freezes {
			if isListed[ended.ID] {
				continue
			}
			isListed[ended.ID] = true

			isSame := func(other report.Freeze) bool { return other.ID == ended.ID }
			clusters := clustersWhere(changes, func(other freezeChanges) bool { return slices.ContainsFunc(other.freezes, isSame) })
			lines = append(lines, fmt.Sprintf("%s has ended the freeze of %s %s.", c.By.Name(), c.namePart(clusters),
				identifyFreeze(ended)))
		}
	}

	if stillFrozen := clustersWhere(changes, freezeChanges.hasOthers); len(stillFrozen) > 0 {
		lines = append(lines, stillFrozenLine(stillFrozen))
	}
	return strings.Join(lines, "\n")
}

// maxNamedFrozen is how many of the clusters that stay frozen an answer names.
const maxNamedFrozen = 20

// stillFrozenLine returns one line that names the clusters which stay frozen.
func stillFrozenLine(clusters []string) string {
	names := "@" + strings.Join(clusters[:min(len(clusters), maxNamedFrozen)], ", @")
	if more := len(clusters) - maxNamedFrozen; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return "⛔ Still frozen: " + names + ". To see until when, type `clusters`."
}
