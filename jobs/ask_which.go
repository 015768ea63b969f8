package jobs

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
)

// This file answers a command whose cluster the person has to choose.

// maxClusterButtons is how many clusters get a button each. More clusters are offered as a list in a form.
const maxClusterButtons = 8

// askWhich returns the command with an answer that asks for its cluster. The answer has a button for each candidate on whose cluster the
// person may give the command.
func (e *Engine) askWhich(ctx context.Context, by runs.Principal, candidates candidateList) placed {
	command := candidates[0].placed
	if command.err != nil {
		return candidates[0].onItsCluster() // The form names the cluster, and asks for the missing argument.
	}

	if operated, err := e.rights.ClustersWithRole(ctx, by, reply.Operator); err == nil && !command.onlyReads() {
		candidates = candidates.where(func(c candidate) bool { return operated.Has(c.cluster.Name) })
	}

	// The cluster that a backup comes from isn't the one that is to get it.
	if targets := candidates.where(func(c candidate) bool { return c.req.Flag(model.FlagFrom) != c.cluster.Name }); len(targets) > 0 {
		candidates = targets
	}

	// In `os patch staging`, the argument is meant as the cluster.
	isNamedByArgument := func(c candidate) bool { return slices.Equal(c.req.Args, []string{c.cluster.Name}) }
	if i := slices.IndexFunc(candidates, isNamedByArgument); i >= 0 {
		named := candidates[i]
		named.req.Args = nil
		candidates = candidateList{named}
	}

	var names []string
	var buttons []reply.Filled
	for _, c := range candidates {
		text := c.onItsCluster().req.Command()
		names = append(names, "@"+c.cluster.Name)
		buttons = append(buttons, reply.Filled{Label: text, Command: text})
	}

	refusal := &model.Refusal{Text: "Nothing started: the command needs a cluster",
		Next: model.Advise("Add %s", english.WordSeries(names, "or"))}
	if len(candidates) == 0 {
		refusal = access.MissingRole(reply.Operator, "")
	} else if len(candidates) > maxClusterButtons {
		refusal.Next = model.Advise("Add one, such as %s. To list them, type %s", names[0], model.Typed("clusters"))
		refusal.Next.Offers = []string{command.req.Command()}
		buttons = nil
	}

	answer, _ := reply.Refused(refusal) // A refusal leaves no error.
	answer.Buttons = buttons
	command.unclear = &answer
	return command
}

// withUnknownHost refuses a command because none of the candidate clusters has all the hosts that it names. Either a host is unknown, or
// the hosts belong to different clusters. It returns the command with that refusal as its answer.
func withUnknownHost(candidates candidateList) placed {
	var known []string
	for _, c := range candidates {
		known = append(known, c.cluster.HostNames()...)
	}

	command := candidates[0].placed
	refusal := &model.Refusal{Text: "Nothing started: these hosts are in different clusters",
		Next: model.Advise("Give one command for each cluster")}
	for _, host := range command.hosts() {
		if !slices.Contains(known, host) {
			refusal.Text = "Nothing started: there is no host " + model.Code(host) + " that you can see"
			refusal.Next = model.Advise("%s", cmp.Or(prose.DidYouMean(host, known), "The hosts are "+prose.List(prose.Unique(known))))
			break
		}
	}

	answer, _ := reply.Refused(refusal) // A refusal leaves no error.
	command.unclear = &answer
	return command
}

// withClusters completes a refusal that suggests what the person may have meant to type. If the one command that it offers would be refused
// for lack of a cluster, the result offers that command once for each possible cluster instead.
func (e *Engine) withClusters(ctx context.Context, ask reply.Ask, refusal *model.Refusal) *model.Refusal {
	if len(refusal.Next.Offers) != 1 {
		return refusal
	}

	offer := model.Typed(refusal.Next.Offers[0])
	// unclear is the answer that asks for a cluster, with a button for each. It is nil if the command's cluster is clear.
	unclear := e.place(ctx, ask, string(offer)).unclear
	if unclear == nil {
		return refusal
	}
	if len(unclear.Buttons) == 0 || len(unclear.Buttons) > model.MaxOffers {
		return refusal
	}

	var offers, shown []string
	for _, button := range unclear.Buttons {
		offers = append(offers, button.Command)
		shown = append(shown, model.Typed(button.Command).String())
	}

	commands := slices.Clone(offers)
	for _, command := range refusal.Next.Commands {
		if command != string(offer) {
			commands = append(commands, command)
		}
	}

	completed := *refusal
	completed.Next.Text = strings.Replace(refusal.Next.Text, offer.String(), english.WordSeries(shown, "or"), 1)
	completed.Next.Commands = commands
	completed.Next.Offers = offers
	return &completed
}
