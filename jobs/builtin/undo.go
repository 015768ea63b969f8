package builtin

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

var undoCommand = definition{reply: call.offerUndo, effect: model.Read, op: model.Operation{
	Name: "undo", Overridable: true,
	Summary: "offer the command that takes the last change back",
	Listing: model.HelpListing{Topic: model.TopicRuns, Rank: 75, Text: "take the last change back"},
	Detail: "This starts nothing. It finds the last change that can be undone, and offers the whole command for that. " +
		"Examples are an update, and a restore that has replaced data.\n" +
		"It searches the last 7 days, or os.undo_within if that is longer, and skips what is already undone. " +
		"Without a cluster, it searches the clusters of the channel.",
	Example: "undo @prod",
	Params: []model.Param{{Name: "ID", Kind: model.KindRun, Names: model.NamesRun, Optional: true,
		Help: "the run to take back; default: the last change"}},
}}

// offerUndo answers `undo` with the last change that can be undone on each cluster, the newest first. It only offers commands, because
// the person may mean another change than the one that alsbot finds.
func (c call) offerUndo(ctx context.Context) (reply.Answer, error) {
	clusters, named, err := c.undoScope(ctx)
	if err != nil {
		return reply.Answer{}, err
	}

	var searches []*undoSearch
	err = c.Store.View(ctx, func(tx store.Tx) error {
		searches = nil
		for _, cluster := range clusters {
			search, err := searchUndo(tx, c.Commands, cluster, named)
			if err != nil {
				return fmt.Errorf("searching the changes of @%s: %w", cluster.Name, err)
			}
			searches = append(searches, search)
		}
		return nil
	})
	if err != nil {
		return reply.Answer{}, err
	}

	return c.describeUndos(ctx, searches, named)
}

// undoScope returns the clusters that `undo` searches. named is the run that the command names, or the zero Run.
func (c call) undoScope(ctx context.Context) (clusters access.Clusters, named runs.Run, err error) {
	if c.req.Arg(0) == "" {
		clusters, err = c.clusters(ctx)
		if c.named() == "" {
			clusters = c.Rights.Near(clusters, c.Origin.Channel)
		}
		return clusters, named, err
	}

	if named, _, err = c.namedRun(ctx); err != nil {
		return nil, named, err
	}
	cluster, isKnown := c.Config.Cluster(named.Request.Cluster)
	if !isKnown {
		return nil, named, model.Refuse(model.Advise("To see the last change of each cluster, type %s.", model.Typed("undo")),
			"Run %s belongs to no single cluster of the config", named.ID)
	}
	return access.Clusters{cluster}, named, nil
}

// describeUndos writes the answer of `undo`. Changes that are still running come first, because an undo would wait behind them.
func (c call) describeUndos(ctx context.Context, searches []*undoSearch, named runs.Run) (reply.Answer, error) {
	var lines []string
	var found []*undoSearch
	for _, search := range searches {
		if r := search.running; r.ID != "" {
			lines = append(lines, fmt.Sprintf("`%s` is still running. To stop it, type `cancel %s`.", r.BriefWithoutTime(), r.ID))
		}
		if search.undo.Operation != "" {
			found = append(found, search)
		}
	}

	if len(found) == 0 {
		return reply.Answer{Text: strings.Join(append(lines, nothingToUndo(searches, named)), "\n")}, nil
	}

	slices.SortStableFunc(found, func(a, b *undoSearch) int { return b.change.Ended.Compare(a.change.Ended) })
	var ans reply.Answer
	for _, search := range found[:min(len(found), model.MaxOffers)] {
		offer, err := c.offerOneUndo(ctx, &ans, search)
		if err != nil {
			return reply.Answer{}, err
		}
		lines = append(lines, offer)
	}

	if more := len(found) - model.MaxOffers; more > 0 {
		lines = append(lines, fmt.Sprintf("For the older changes of %s, add the cluster.", prose.Count(more, "more cluster")))
	}
	ans.Text = strings.Join(lines, "\n")
	return ans, nil
}

// offerOneUndo returns the sentences about the change that a search has found. It adds a button to ans if the person may request the undo.
func (c call) offerOneUndo(ctx context.Context, ans *reply.Answer, search *undoSearch) (string, error) {
	text := describeChange(search.change) + "."
	if later := search.lastingChange; later.ID != "" {
		text += fmt.Sprintf(" `%s` came later, and can't be undone.", later.BriefWithoutTime())
	}

	op, _ := c.Commands.For(search.change.Cluster.Kind).Find(search.undo.Operation)
	replacesData := op.Effect(search.undo) == model.Destroy
	if replacesData {
		text += " Its undo replaces the data that was written since."
	}

	command := search.undo.Command()
	err := c.Rights.RequireRole(ctx, c.By, reply.Operator, search.undo.Cluster)
	if _, isRefused := errors.AsType[*model.Refusal](err); isRefused {
		return text + " To undo it, an operator can type `" + command + "`.", nil
	}
	if err != nil {
		return "", err
	}

	button := reply.Filled{Label: command, Command: command}
	if replacesData { // A form shows the plan first, so that no single press replaces data.
		ans.Forms = append(ans.Forms, button)
	} else {
		ans.Buttons = append(ans.Buttons, button)
	}
	return text + " To undo it, type `" + command + "`.", nil
}

// describeChange says who ran a command and when, and how it ended.
func describeChange(r runs.Run) string {
	text := fmt.Sprintf("%s ran `%s` %s ago", r.By.Name(), r.BriefWithoutTime(), prose.Age(time.Now(), r.Ended))
	if r.State != runs.Succeeded {
		text += ", which didn't succeed"
	}

	var packages []string
	for _, installation := range r.Installations() {
		for _, pkg := range installation.Packages {
			packages = append(packages, pkg.Name)
		}
	}
	if len(packages) > 0 {
		text += ". It installed " + prose.UpToThree(prose.Unique(packages))
	}
	return text
}

// nothingToUndo says that the searches found nothing to undo, and names the last change if there is one.
func nothingToUndo(searches []*undoSearch, named runs.Run) string {
	if named.ID != "" {
		return fmt.Sprintf("Run %s (`%s`) can't be undone, or is already undone. To see it, type `run %[1]s`.",
			named.ID, named.BriefWithoutTime())
	}

	var clusters []string
	var last runs.Run
	for _, search := range searches {
		clusters = append(clusters, "@"+search.cluster.Name)
		if search.lastingChange.Ended.After(last.Ended) {
			last = search.lastingChange
		}
	}

	text := "No recent change on " + prose.Series(clusters) + " can be undone."
	if last.ID != "" {
		text += fmt.Sprintf(" The last change was `%s`, %s ago.", last.BriefWithoutTime(), prose.Age(time.Now(), last.Ended))
	}
	return text + " To see what has run, type `runs`."
}
