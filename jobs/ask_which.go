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

// maxClusterButtons is how many clusters get a button each. With more, a form has them in a list.
const maxClusterButtons = 8

// askWhich answers with a button for each cluster on which the person may give a command.
func (e *Engine) askWhich(ctx context.Context, by runs.Principal, all fits) placed {
	p := all[0].placed
	if p.err != nil {
		return all[0].there() // The form names the cluster, and asks for the missing argument.
	}

	if operated, err := e.rights.ClustersWithRole(ctx, by, reply.Operator); err == nil && !p.onlyReads() {
		all = all.where(func(f fit) bool { return operated.Has(f.in.Name) })
	}

	// In `os patch staging`, the argument is meant as the cluster.
	if i := slices.IndexFunc(all, func(f fit) bool { return slices.Equal(f.req.Args, []string{f.in.Name}) }); i >= 0 {
		all = fits{all[i]}
		all[0].req.Args = nil
	}

	var names []string
	var buttons []reply.Filled
	for _, f := range all {
		command := f.there().req.Command()
		names, buttons = append(names, "@"+f.in.Name), append(buttons, reply.Filled{Label: command, Command: command})
	}

	no := &model.Refusal{Text: "Nothing started: the command needs a cluster", Next: model.Advise("Add %s", english.WordSeries(names, "or"))}
	if len(all) == 0 {
		no = access.MissingRole(reply.Operator, "")
	} else if len(all) > maxClusterButtons {
		no.Next = model.Advise("Add one, such as %s. To list them, type %s", names[0], model.Typed("clusters"))
		no.Next.Offers, buttons = []string{p.req.Command()}, nil
	}

	answer, _ := reply.Refused(no) // A refusal leaves no error.
	answer.Buttons = buttons
	p.unclear = &answer
	return p
}

// withUnknownHost refuses a command whose hosts none of some clusters has.
func withUnknownHost(all fits) placed {
	var known []string
	for _, f := range all {
		known = append(known, f.in.HostNames()...)
	}

	p := all[0].placed
	no := &model.Refusal{Text: "Nothing started: these hosts are in different clusters", Next: model.Advise("Give one command for each cluster")}
	if i := slices.IndexFunc(p.hosts(), func(name string) bool { return !slices.Contains(known, name) }); i >= 0 {
		no.Text = "Nothing started: there is no host " + model.Code(p.hosts()[i]) + " that you can see"
		no.Next = model.Advise("%s", cmp.Or(prose.DidYouMean(p.hosts()[i], known), "The hosts are "+prose.List(prose.Unique(known))))
	}

	answer, _ := reply.Refused(no) // A refusal leaves no error.
	p.unclear = &answer
	return p
}

// withClusters gives the command that a guess offers its clusters, if it would be refused without one.
func (e *Engine) withClusters(ctx context.Context, a reply.Ask, no *model.Refusal) *model.Refusal {
	if len(no.Next.Offers) != 1 {
		return no
	}

	offer := model.Typed(no.Next.Offers[0])
	unclear := e.place(ctx, a, string(offer)).unclear
	if unclear == nil || len(unclear.Buttons) == 0 || len(unclear.Buttons) > model.MaxOffers {
		return no
	}

	var commands, shown []string
	for _, b := range unclear.Buttons {
		commands, shown = append(commands, b.Command), append(shown, model.Typed(b.Command).String())
	}

	whole := *no
	whole.Next.Text = strings.Replace(no.Next.Text, offer.String(), english.WordSeries(shown, "or"), 1)
	whole.Next.Commands = slices.Concat(commands, slices.DeleteFunc(slices.Clone(no.Next.Commands), func(c string) bool { return c == string(offer) }))
	whole.Next.Offers = commands
	return &whole
}
