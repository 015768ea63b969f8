package jobs

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/records/machinestore"
	"alsbot/jobs/access"
	"alsbot/jobs/reply"
	"alsbot/store"
)

// guess returns what a person probably means with a text that the parser has refused, or has misread.
// It uses only names that the person may see. Without an idea, it returns the zero Guess.
func (e *Engine) guess(ctx context.Context, a reply.Ask, why error, isMisread bool) (g grammar.Guess) {
	no, isRefusal := errors.AsType[*model.Refusal](why)
	if !isMisread && (!isRefusal || no.Lacks) || isDecisionOrCrontab(a.Text) {
		return g
	}

	seen, err := e.rights.Visible(ctx, a.By, access.AllClusters)
	if err != nil {
		return g // The refusal reports that.
	}

	a.Text = grammar.WithoutApostrophes(a.Text)
	text := e.withMeantCluster(ctx, a, seen)
	var around grammar.Surroundings
	var meant access.Clusters

	if name, err := e.rights.ResolveCluster(ctx, a.By, grammar.NamedCluster(text), a.Origin.Channel); err == nil && seen.Has(name) {
		c, _ := e.cfg.Cluster(name)
		meant = access.Clusters{c}
		around.LastUpdate = func() string {
			id, _ := e.planner.LastUpdate(ctx, name) // Without it, the offer opens a form that asks for the run.
			return id
		}
	} else if grammar.NamedCluster(text) == "" {
		meant = e.rights.Near(seen, a.Origin.Channel)
	}

	for _, c := range meant {
		around.Hosts = append(around.Hosts, c.HostNames()...)
	}

	known := sync.OnceValue(func() (names []string) {
		for _, c := range meant {
			names = append(names, e.namesOn(ctx, c.Name)...)
		}
		return names
	})

	around.Knows = func(word string) bool {
		return slices.ContainsFunc(known(), func(name string) bool { return strings.EqualFold(strings.TrimSuffix(name, ".service"), word) })
	}
	for _, c := range seen {
		if !c.IsHosts() {
			around.Clusters = append(around.Clusters, c.Name)
		}
	}

	for _, s := range e.cfg.Schedules {
		if e.cfg.ScheduleWithin(s, e.rights.Showing(seen)) {
			around.Schedules = append(around.Schedules, s.Name)
		}
	}

	g, _ = grammar.GuessFrom(text, seen.Catalogue(e.commandsFor(ctx, a, text)), around)
	return g
}

// namesOn returns the services, the waiting packages and the databases that the store knows on a cluster.
func (e *Engine) namesOn(ctx context.Context, cluster string) (names []string) {
	_ = e.st.View(ctx, func(tx store.Tx) error { // Without the names, a guess is only offered.
		states, err := machinestore.States(tx, cluster)
		for _, s := range states {
			names = slices.Concat(names, s.Services.Lasting, s.Services.Failed, s.Updates.Names, s.Updates.Packages)
		}

		current, unread := backupstore.Current(tx, cluster, time.Now())
		for _, b := range current {
			if b.Source != nil {
				names = append(names, b.Source.Database)
			}
		}

		return errors.Join(err, unread)
	})

	return names
}

// isDecisionOrCrontab reports whether a text has an answer of its own.
func isDecisionOrCrontab(text string) bool {
	words := grammar.LooseWords(strings.Trim(text, " `"))
	_, line := grammar.Crontab(text)
	return line != "" || slices.ContainsFunc(words[:min(2, len(words))], func(word string) bool {
		return word == "approve" || word == "reject" || word == "deny"
	})
}

// withMeantCluster returns a text with its cluster after an @, if it has the cluster's bare name, or a host of only one cluster.
func (e *Engine) withMeantCluster(ctx context.Context, a reply.Ask, seen access.Clusters) string {
	if grammar.NamedCluster(a.Text) != "" {
		return a.Text
	}

	typed := strings.Fields(a.Text)
	for i, text := range typed {
		if name := strings.TrimRight(text, "?!."); i > 0 && seen.Has(name) && !strings.HasPrefix(typed[i-1], "-") {
			typed[i] = "@" + name
			return strings.Join(typed, " ")
		}
	}

	words := grammar.LooseWords(a.Text)
	hasHost := func(c config.Cluster) bool {
		return slices.ContainsFunc(c.Hosts, func(h config.Host) bool { return slices.Contains(words, strings.ToLower(h.Name)) })
	}
	usual, _ := e.rights.ResolveCluster(ctx, a.By, "", a.Origin.Channel) // It is "" if the channel has no cluster.
	var withHost []string
	for _, c := range seen {
		if hasHost(c) {
			withHost = append(withHost, c.Name)
		}
	}

	if len(withHost) == 1 && withHost[0] != usual {
		return a.Text + " @" + withHost[0]
	}
	return a.Text
}
