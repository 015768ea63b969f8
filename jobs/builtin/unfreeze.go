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

// spreadFreeze is one freeze with the clusters on which it holds.
type spreadFreeze struct {
	report.Freeze
	on access.Clusters
}

// unfreeze ends the freezes that the call means. In Slack it ends one at most, and lets the person choose among several.
func (c call) unfreeze(ctx context.Context) (ans reply.Answer, err error) {
	meant, beside, err := c.toUnfreeze(ctx)
	if err != nil {
		return ans, err
	}

	err = c.Store.Update(ctx, func(tx store.Tx) error {
		found, err := c.namedFreezes(tx, meant)
		switch {
		case err != nil:
			return err
		case len(found) == 0 && c.req.Has("id"):
			return &model.Refusal{Text: "Nothing changed: no freeze with that ID holds now. It may have ended, or been replaced",
				Next: model.Advise("To see what is frozen, type %s", model.Typed("clusters"))}
		case len(found) > 1 && c.By.Source == runs.FromSlack:
			ans = c.chooseFreeze(found)
			return nil
		}

		said, err := c.endFreezes(tx, meant)
		if len(found) == 0 && err == nil {
			said, err = c.nothingToEnd(tx, meant)
		}

		elsewhere, unknown := c.stillFrozen(tx, beside)
		left, unlisted := c.namedFreezes(tx, beside)
		stopped, unread := c.showWaiting(tx, meant)
		ans = reply.Answer{Text: strings.Join(slices.Concat(said, elsewhere, stopped), "\n"), Buttons: c.endButtons(left)}
		return errors.Join(err, unknown, unlisted, unread)
	})

	return ans, err
}

// nothingToEnd answers for clusters that have no freeze of their own. The freeze of another cluster may hold on their machines.
func (c call) nothingToEnd(tx store.Tx, meant access.Clusters) ([]string, error) {
	lines, err := c.stillFrozen(tx, meant)
	switch {
	case len(lines) > 0:
		return slices.Concat([]string{"Nothing changed: the freeze belongs to another cluster with the same machines."}, lines), err
	case len(meant) < len(c.Config.Clusters):
		return []string{"Nothing is frozen on " + c.namePart(namesOf(meant)) + "."}, err
	}
	return []string{"Nothing is frozen."}, err
}

// toUnfreeze returns the clusters that the call means. In Slack, or with --id, beside has the others that the
// person operates.
func (c call) toUnfreeze(ctx context.Context) (meant, beside access.Clusters, err error) {
	operated, err := c.operated(ctx)
	if err == nil && c.named() != "" && (c.req.Has("id") || c.By.Source == runs.FromSlack) {
		return operated, c.operatedBesides(ctx, operated), nil
	}

	here := c.Rights.ClustersOfChannel(c.Origin.Channel)
	if err != nil || c.named() != "" || len(here) == 0 {
		return operated, nil, err
	}

	for _, in := range operated {
		if here.Has(in.Name) {
			meant = append(meant, in)
		} else {
			beside = append(beside, in)
		}
	}

	if len(meant) == 0 {
		return nil, nil, &model.Refusal{Text: "Nothing changed: you don't operate the cluster of this channel",
			Next: model.Advise("Add one of %s", strings.Join(operated.Names(), ", "))}
	}
	return meant, beside, nil
}

// operatedBesides returns the person's other clusters, if any other cluster is frozen. They only get buttons, so an error leaves them out.
func (c call) operatedBesides(ctx context.Context, meant access.Clusters) access.Clusters {
	isMeant := func(in config.Cluster) bool { return meant.Has(in.Name) }
	var frozen []string
	_ = c.Store.View(ctx, func(tx store.Tx) (err error) {
		frozen, err = c.stillFrozen(tx, slices.DeleteFunc(slices.Clone(c.Config.Clusters), isMeant))
		return err
	})

	if len(frozen) == 0 {
		return nil
	}

	all, _ := c.Rights.ClustersWithRole(ctx, c.By, reply.Operator)
	return slices.DeleteFunc(all, isMeant)
}

// namedOn returns the present freezes of a cluster, or only the one that --id names.
func (c call) namedOn(tx store.Tx, in config.Cluster) ([]report.Freeze, error) {
	present, err := report.FreezesAt(tx, c.Config, in, time.Now())
	return slices.DeleteFunc(present, c.namesAnother), err
}

// namesAnother reports whether --id names another freeze than f.
func (c call) namesAnother(f report.Freeze) bool { return c.req.Has("id") && f.ID != c.req.Flag("id") }

// namedFreezes returns the freezes that the call would end on some clusters. A freeze that holds on several of them counts once.
func (c call) namedFreezes(tx store.Tx, on access.Clusters) (found []spreadFreeze, err error) {
	for _, in := range on {
		named, unread := c.namedOn(tx, in)
		err = errors.Join(err, unread)
		for _, f := range named {
			i := slices.IndexFunc(found, func(s spreadFreeze) bool { return s.ID == f.ID })
			if i < 0 {
				i = len(found)
				found = append(found, spreadFreeze{Freeze: f})
			}
			if !found[i].on.Has(in.Name) {
				found[i].on = append(found[i].on, in)
			}
		}
	}

	return found, err
}

// endFreezes ends the freezes that the call names. It says which have ended, and where another freeze still holds.
func (c call) endFreezes(tx store.Tx, on access.Clusters) (said []string, err error) {
	var all []freezeChanges
	for _, in := range on {
		named, unread := c.namedOn(tx, in)
		err = errors.Join(err, unread)
		for _, f := range named {
			err = errors.Join(err, report.EndFreeze(tx, in.Name, f))
		}
		if len(named) > 0 {
			all = append(all, freezeChanges{cluster: in, freezes: named})
		}
	}

	for i, n := range all { // Names for the same core share their freezes, so what still holds is known only now.
		var lines []string
		for _, f := range n.freezes {
			lines = append(lines, fmt.Sprintf("%s has ended the freeze of @%s %s.", c.By.Name(), n.cluster.Name, identifyFreeze(f)))
		}

		others, unread := c.freezesOn(tx, n.cluster)
		err = errors.Join(err, unread)
		if len(others) > 0 {
			lines = append(lines, stillUntil(n.cluster.Name, others[0]))
		}

		all[i].text = strings.Join(lines, "\n")
		all[i].others = others
	}

	var sum func([]freezeChanges) string
	if c.needsSummary(on) {
		sum = c.summarizeUnfreeze
	}

	said, untold := c.announce(tx, "unfrozen", all, sum)
	return said, errors.Join(err, untold)
}

func stillUntil(cluster string, f report.Freeze) string {
	text := fmt.Sprintf("⛔ @%s is still %s.", cluster, f)
	if f.Through != "" {
		text += fmt.Sprintf(" To end that freeze, type `unfreeze @%s`.", f.Through)
	}
	return text
}

// stillFrozen says on which of some clusters a freeze holds. With --id, only that freeze counts.
func (c call) stillFrozen(tx store.Tx, on access.Clusters) (lines []string, err error) {
	var frozen []string
	for _, in := range on {
		holding, unread := c.freezesOn(tx, in)
		err = errors.Join(err, unread)
		holding = slices.DeleteFunc(holding, c.namesAnother)
		if len(holding) > 0 {
			lines = append(lines, stillUntil(in.Name, holding[0]))
			frozen = append(frozen, in.Name)
		}
	}

	if len(frozen) > maxListedSingly {
		lines = []string{stillFrozenLine(frozen)}
	}
	return lines, err
}

// freezesListed is how many freezes an answer offers to end. Slack takes 25 buttons in a row.
const freezesListed = 20

// endButtons returns buttons that end some freezes on all their clusters. A button names its freeze by the ID, so an old button never
// ends another one.
func (c call) endButtons(freezes []spreadFreeze) (buttons []reply.Filled) {
	_, hasGroupAll := c.Config.Group(config.GroupAll) // A cluster may have that name.
	for _, f := range freezes {
		add := func(clusters []string, where string) {
			label := "Unfreeze " + report.NameClusters(clusters)
			if len(freezes) > 1 {
				label += ": " + f.Reason
			}
			req := model.Request{Operation: "unfreeze", Flags: map[string][]string{"id": {f.ID}}, Cluster: where}
			buttons = append(buttons, reply.Filled{Label: label, Command: req.Command()})
		}

		if len(f.on) > 1 && hasGroupAll {
			add(namesOf(f.on), config.GroupAll)
			continue
		}

		for _, name := range namesOf(f.on) {
			add([]string{name}, name)
		}
	}

	return buttons[:min(len(buttons), freezesListed)]
}

// chooseFreeze lists freezes, with a button for each. A button names its freeze by the ID, so an old button never ends another one.
func (c call) chooseFreeze(found []spreadFreeze) reply.Answer {
	ans := reply.Answer{Text: fmt.Sprintf("Nothing changed yet: %d freezes hold. Choose the one to end.", len(found))}
	for i, f := range found[:min(len(found), freezesListed)] {
		backups := ""
		if !f.Backups {
			backups = " It stops backups."
		}
		ans.Text += fmt.Sprintf("\n%d. %s: %s.%s", i+1, c.namePart(namesOf(f.on)), f.Freeze, backups)
		req := model.Request{Operation: "unfreeze", Flags: map[string][]string{"id": {f.ID}}, Group: c.req.Group}
		if len(f.on) == 1 {
			req.Cluster = f.on[0].Name
		}
		ans.Buttons = append(ans.Buttons, reply.Filled{Label: fmt.Sprintf("End %d: %s", i+1, f.Reason), Command: req.Command()})
	}

	if more := len(found) - freezesListed; more > 0 {
		ans.Small = fmt.Sprintf("To see the other %d, name a cluster.", more)
	}
	return ans
}
