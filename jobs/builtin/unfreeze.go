package builtin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/health/report"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var unfreezeCommand = definition{reply: call.unfreeze, effect: model.Change, op: model.Operation{
	Name: "unfreeze", Also: "thaw",
	Summary:     "end a freeze now",
	Listing:     model.HelpListing{Topic: model.TopicSchedules, Rank: 60, Text: "end a freeze"},
	Overridable: true,
	Detail: "If you give no cluster in a cluster's channel, this unfreezes that cluster. " +
		"In other channels it unfreezes all clusters that you operate. To unfreeze a group, you must operate all its clusters.\n" +
		"In Slack, the clusters that stay frozen get a button. " +
		"If there are several freezes, Slack shows a button for each. The command line ends them all, and lists them.\n" +
		"A yearly freeze from the config applies again next year.",
	Example: "unfreeze @prod",
	Flags:   []model.Flag{{Name: "id", Label: "Freeze", Kind: model.KindName, Help: "end only the freeze with this ID"}},
}}

// spreadFreeze is one freeze with the clusters to which it applies.
type spreadFreeze struct {
	report.Freeze
	clusters access.Clusters
}

// unfreeze answers `unfreeze`, which lets changes start again before a freeze is over. In Slack it ends one freeze at most, and lets the
// person choose among several. The answer also mentions the person's other clusters that stay frozen.
func (c call) unfreeze(ctx context.Context) (ans reply.Answer, err error) {
	meant, others, err := c.toUnfreeze(ctx)
	if err != nil {
		return ans, err
	}

	err = c.Store.Update(ctx, func(tx store.Tx) error {
		freezes, err := c.namedFreezes(tx, meant)
		switch {
		case err != nil:
			return err
		case len(freezes) == 0 && c.req.Has("id"):
			return &model.Refusal{Text: "Nothing changed: no freeze with that ID holds now. It may have ended, or been replaced",
				Next: model.Advise("To see what is frozen, type %s", model.Typed("clusters"))}
		case len(freezes) > 1 && c.By.Source == runs.FromSlack:
			ans = c.chooseFreeze(freezes)
			return nil
		}

		var announced announcement
		if len(freezes) == 0 {
			announced.lines, err = c.nothingToEnd(tx, meant)
		} else {
			announced, err = c.endFreezes(tx, meant)
		}
		if err != nil {
			return err
		}

		frozenElsewhere, err := c.stillFrozen(tx, others)
		if err != nil {
			return err
		}
		remaining, err := c.namedFreezes(tx, others)
		if err != nil {
			return err
		}
		stopped, err := c.showWaiting(tx, meant)
		if err != nil {
			return err
		}

		ans = announced.answer(nil, slices.Concat(frozenElsewhere, stopped))
		ans.Buttons = c.endButtons(remaining)
		return nil
	})

	return ans, err
}

// nothingToEnd returns the lines of the answer for clusters that have no freeze of their own. The freeze of another cluster may still
// apply to their machines.
func (c call) nothingToEnd(tx store.Tx, meant access.Clusters) ([]string, error) {
	lines, err := c.stillFrozen(tx, meant)
	if err != nil {
		return nil, err
	}

	switch {
	case len(lines) > 0:
		return slices.Concat([]string{"Nothing changed: the freeze belongs to another cluster with the same machines."}, lines), nil
	case len(meant) < len(c.Config.Clusters):
		return []string{"Nothing is frozen on " + c.namePart(namesOf(meant)) + "."}, nil
	}
	return []string{"Nothing is frozen."}, nil
}

// toUnfreeze returns in meant the clusters that `unfreeze` applies to: the named ones, or else those of the channel, or else all that the
// person operates. others contains the rest of the person's clusters, whose remaining freezes the answer mentions. For a command that names
// a cluster or a group, others is set only in Slack or with --id.
func (c call) toUnfreeze(ctx context.Context) (meant, others access.Clusters, err error) {
	operated, err := c.operated(ctx)
	if err != nil {
		return nil, nil, err
	}

	if c.named() != "" {
		if c.req.Has("id") || c.By.Source == runs.FromSlack {
			others = c.otherOperatedClusters(ctx, operated)
		}
		return operated, others, nil
	}

	ofChannel := c.Rights.ClustersOfChannel(c.Origin.Channel)
	if len(ofChannel) == 0 {
		return operated, nil, nil
	}
	for _, cluster := range operated {
		if ofChannel.Has(cluster.Name) {
			meant = append(meant, cluster)
		} else {
			others = append(others, cluster)
		}
	}

	if len(meant) == 0 {
		return nil, nil, &model.Refusal{Text: "Nothing changed: you don't operate the cluster of this channel",
			Next: model.Advise("Add one of %s", strings.Join(operated.Names(), ", "))}
	}
	return meant, others, nil
}

// otherOperatedClusters returns the clusters that the person operates besides those that `unfreeze` applies to, which are in meant.
// It returns nil if no other cluster is frozen. These clusters only get buttons, so an error leaves them out and doesn't fail the command.
func (c call) otherOperatedClusters(ctx context.Context, meant access.Clusters) access.Clusters {
	var frozenLines []string
	_ = c.Store.View(ctx, func(tx store.Tx) (err error) {
		frozenLines, err = c.stillFrozen(tx, clustersExcept(c.Config.Clusters, meant))
		return err
	})
	if len(frozenLines) == 0 {
		return nil
	}

	operated, _ := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	return clustersExcept(operated, meant)
}

// clustersExcept returns the clusters that aren't among the excluded ones.
func clustersExcept(clusters, excluded access.Clusters) (rest access.Clusters) {
	for _, cluster := range clusters {
		if !excluded.Has(cluster.Name) {
			rest = append(rest, cluster)
		}
	}
	return rest
}

// namedFreezesOfCluster returns the present freezes of a cluster itself, or only the one that --id names.
func (c call) namedFreezesOfCluster(tx store.Tx, cluster config.Cluster) ([]report.Freeze, error) {
	present, err := report.FreezesAt(tx, c.Config, cluster, time.Now())
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(present, c.namesAnother), nil
}

// namesAnother reports whether the call has an --id that isn't the ID of a freeze.
func (c call) namesAnother(freeze report.Freeze) bool {
	return c.req.Has("id") && freeze.ID != c.req.Flag("id")
}

// namedFreezes returns the freezes that the call would end on some clusters. A freeze that applies to several of them counts once.
func (c call) namedFreezes(tx store.Tx, clusters access.Clusters) (freezes []spreadFreeze, err error) {
	for _, cluster := range clusters {
		named, err := c.namedFreezesOfCluster(tx, cluster)
		if err != nil {
			return nil, err
		}

		for _, freeze := range named {
			i := slices.IndexFunc(freezes, func(listed spreadFreeze) bool { return listed.ID == freeze.ID })
			if i < 0 {
				i = len(freezes)
				freezes = append(freezes, spreadFreeze{Freeze: freeze})
			}
			if !freezes[i].clusters.Has(cluster.Name) {
				freezes[i].clusters = append(freezes[i].clusters, cluster)
			}
		}
	}

	return freezes, nil
}

// endFreezes ends the freezes that the call names on some clusters, and announces that. It returns lines that say which freezes ended,
// and where another freeze still applies.
func (c call) endFreezes(tx store.Tx, clusters access.Clusters) (announcement, error) {
	var changes []freezeChanges
	for _, cluster := range clusters {
		named, err := c.namedFreezesOfCluster(tx, cluster)
		if err != nil {
			return announcement{}, err
		}
		for _, freeze := range named {
			if err := report.EndFreeze(tx, cluster.Name, freeze); err != nil {
				return announcement{}, err
			}
		}
		if len(named) > 0 {
			changes = append(changes, freezeChanges{cluster: cluster, freezes: named})
		}
	}

	// Clusters with the same machines share their freezes, so the freezes that still apply are known only after all were ended.
	for i := range changes {
		others, err := c.freezesOn(tx, changes[i].cluster)
		if err != nil {
			return announcement{}, err
		}
		changes[i].others = others
		changes[i].text = c.describeUnfreeze(changes[i])
	}

	var summarize func([]freezeChanges) string
	if c.needsSummary(clusters) {
		summarize = c.summarizeUnfreeze
	}
	return c.announce(tx, "unfrozen", changes, summarize)
}

// describeUnfreeze says which freezes ended on one cluster, and until when another freeze still applies there.
func (c call) describeUnfreeze(change freezeChanges) string {
	var lines []string
	for _, ended := range change.freezes {
		lines = append(lines, fmt.Sprintf("%s has ended the freeze of @%s %s.", c.By.Name(), change.cluster.Name, identifyFreeze(ended)))
	}
	if change.hasOthers() {
		lines = append(lines, stillUntil(change.cluster.Name, change.others[0]))
	}
	return strings.Join(lines, "\n")
}

// stillUntil says until when a freeze still applies to a cluster. If the freeze belongs to another cluster, it also says how to end it.
func stillUntil(cluster string, freeze report.Freeze) string {
	text := fmt.Sprintf("⛔ @%s is still %s.", cluster, freeze)
	// Through is the cluster that was frozen, which shares a machine with this one.
	if freeze.Through != "" {
		text += fmt.Sprintf(" To end that freeze, type `unfreeze @%s`.", freeze.Through)
	}
	return text
}

// stillFrozen returns lines that say which of some clusters are frozen. With --id, only that freeze counts. A cluster that can't be read
// doesn't hide the others: their lines are returned along with the error.
func (c call) stillFrozen(tx store.Tx, clusters access.Clusters) (lines []string, err error) {
	var frozen []string
	var errs []error
	for _, cluster := range clusters {
		freezes, err := c.freezesOn(tx, cluster)
		if err != nil {
			errs = append(errs, err)
			continue
		}

		freezes = slices.DeleteFunc(freezes, c.namesAnother)
		if len(freezes) > 0 {
			lines = append(lines, stillUntil(cluster.Name, freezes[0]))
			frozen = append(frozen, cluster.Name)
		}
	}

	if len(frozen) > maxListedSingly {
		lines = []string{stillFrozenLine(frozen)}
	}
	return lines, errors.Join(errs...)
}

// maxFreezeButtons is how many freezes an answer offers to end. Slack takes 25 buttons in a row.
const maxFreezeButtons = 20

// endButtons returns buttons that end some freezes on all their clusters. A button names its freeze by the ID, so an old button never
// ends another one.
func (c call) endButtons(freezes []spreadFreeze) (buttons []reply.Filled) {
	_, hasGroupAll := c.Config.Group(config.GroupAll) // There is no such group if a cluster has that name.
	for _, freeze := range freezes {
		addButton := func(clusters []string, target string) {
			label := "Unfreeze " + report.NameClusters(clusters)
			if len(freezes) > 1 {
				label += ": " + freeze.Reason
			}
			req := model.Request{Operation: "unfreeze", Flags: map[string][]string{"id": {freeze.ID}}, Cluster: target}
			buttons = append(buttons, reply.Filled{Label: label, Command: req.Command()})
		}

		if len(freeze.clusters) > 1 && hasGroupAll {
			addButton(namesOf(freeze.clusters), config.GroupAll)
			continue
		}

		for _, name := range namesOf(freeze.clusters) {
			addButton([]string{name}, name)
		}
	}

	return buttons[:min(len(buttons), maxFreezeButtons)]
}

// chooseFreeze returns an answer that lists freezes, with a button to end each. A button names its freeze by the ID, so an old button
// never ends another one.
func (c call) chooseFreeze(freezes []spreadFreeze) reply.Answer {
	ans := reply.Answer{Text: fmt.Sprintf("Nothing changed yet: %d freezes hold. Choose the one to end.", len(freezes))}
	for i, freeze := range freezes[:min(len(freezes), maxFreezeButtons)] {
		backupsNote := ""
		if !freeze.Backups {
			backupsNote = " It stops backups."
		}
		ans.Text += fmt.Sprintf("\n%d. %s: %s.%s", i+1, c.namePart(namesOf(freeze.clusters)), freeze.Freeze, backupsNote)
		req := model.Request{Operation: "unfreeze", Flags: map[string][]string{"id": {freeze.ID}}, Group: c.req.Group}
		if len(freeze.clusters) == 1 {
			req.Cluster = freeze.clusters[0].Name
		}
		ans.Buttons = append(ans.Buttons, reply.Filled{Label: fmt.Sprintf("End %d: %s", i+1, freeze.Reason), Command: req.Command()})
	}

	if more := len(freezes) - maxFreezeButtons; more > 0 {
		ans.Small = fmt.Sprintf("To see the other %d, name a cluster.", more)
	}
	return ans
}
