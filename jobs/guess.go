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

// guess returns what a person probably means with a text that the parser refused with parseErr. isMisread is true if the parser accepted
// the text, but took an ordinary word for an ID, as in `run backup`. The guess uses only names that the person may see.
// Without an idea, guess returns the zero Guess.
func (e *Engine) guess(ctx context.Context, ask reply.Ask, parseErr error, isMisread bool) grammar.Guess {
	refusal, isRefusal := errors.AsType[*model.Refusal](parseErr)
	isNotUnderstood := isRefusal && !refusal.Lacks // A command that only lacks an argument gets a form instead.
	needsGuess := isMisread || isNotUnderstood
	if !needsGuess || isDecisionOrCrontab(ask.Text) {
		return grammar.Guess{}
	}

	visible, err := e.rights.Visible(ctx, ask.By, access.AllClusters)
	if err != nil {
		return grammar.Guess{} // The refusal of the command reports the error.
	}

	ask.Text = grammar.WithoutApostrophes(ask.Text)
	text := e.withMeantCluster(ctx, ask, visible)
	surroundings := e.surroundings(ctx, ask, text, visible)
	guess, _ := grammar.GuessFrom(text, visible.Catalogue(e.commandsFor(ctx, ask, text)), surroundings)
	return guess
}

// surroundings returns the names that help to guess which command a free text means. Those are the hosts, services, packages and databases
// of the clusters that the text is meant for, and the ALS clusters and the schedules that the person may see.
func (e *Engine) surroundings(ctx context.Context, ask reply.Ask, text string, visible access.Clusters) (around grammar.Surroundings) {
	var meant access.Clusters
	named := grammar.NamedCluster(text)
	if name, err := e.rights.ResolveCluster(ctx, ask.By, named, ask.Origin.Channel); err == nil && visible.Has(name) {
		cluster, _ := e.cfg.Cluster(name)
		meant = access.Clusters{cluster}
		around.LastUpdate = func(undo string) string {
			id, _ := e.planner.LastUpdate(ctx, name, undo) // Without the ID, the offer opens a form that asks for the run.
			return id
		}
	} else if named == "" {
		meant = e.rights.Near(visible, ask.Origin.Channel)
	}

	around.Now = time.Now().UTC()
	for _, cluster := range meant {
		around.Now = cluster.Now()
		around.Hosts = append(around.Hosts, cluster.HostNames()...)
	}

	// The store is read only if the guess asks about a word, and then only once.
	storedNames := sync.OnceValue(func() (names []string) {
		for _, cluster := range meant {
			names = append(names, e.knownNamesOfCluster(ctx, cluster.Name)...)
		}
		return names
	})
	around.Knows = func(word string) bool {
		isWord := func(name string) bool { return strings.EqualFold(strings.TrimSuffix(name, ".service"), word) }
		return slices.ContainsFunc(storedNames(), isWord)
	}

	for _, cluster := range visible {
		if !cluster.IsHosts() {
			around.Clusters = append(around.Clusters, cluster.Name)
		}
	}
	for _, sched := range e.cfg.Schedules {
		if e.cfg.ScheduleWithin(sched, e.rights.Showing(visible)) {
			around.Schedules = append(around.Schedules, sched.Name)
		}
	}
	return around
}

// knownNamesOfCluster returns the services, stacks, databases and packages with waiting updates that the store knows on a cluster.
// They help to guess which command a person means. It ignores errors of the store: without the names, a guess is only offered.
func (e *Engine) knownNamesOfCluster(ctx context.Context, cluster string) (names []string) {
	_ = e.st.View(ctx, func(tx store.Tx) error {
		states, _ := machinestore.States(tx, cluster)
		for _, state := range states {
			names = slices.Concat(names, state.Services.Lasting, state.Services.Failed, state.Updates.Names, state.Updates.Packages)
			for _, svc := range state.Images.Services {
				names = append(names, svc.Stack)
			}
		}

		current, _ := backupstore.Current(tx, cluster, time.Now())
		for _, backup := range current {
			if backup.Source != nil {
				names = append(names, backup.Source.Database)
			}
		}
		return nil
	})

	return names
}

// isDecisionOrCrontab reports whether a text is a crontab line, or has a decision such as "approve" among its first two words. Such texts
// have answers of their own, and need no guess.
func isDecisionOrCrontab(text string) bool {
	if _, line := grammar.Crontab(text); line != "" {
		return true
	}

	words := grammar.LooseWords(strings.Trim(text, " `"))
	isDecision := func(word string) bool { return word == "approve" || word == "reject" || word == "deny" }
	return slices.ContainsFunc(words[:min(2, len(words))], isDecision)
}

// withMeantCluster adds an @ and a cluster to a text that lacks them, so that `status prod` becomes `status @prod`. The cluster is the
// visible one whose bare name is in the text, or else the only visible one with a host that the text names. Any other text stays unchanged.
func (e *Engine) withMeantCluster(ctx context.Context, ask reply.Ask, visible access.Clusters) string {
	if grammar.NamedCluster(ask.Text) != "" {
		return ask.Text
	}

	typed := strings.Fields(ask.Text)
	for i := 1; i < len(typed); i++ { // The first word is the command.
		name := strings.TrimRight(typed[i], "?!.")
		isValueOfFlag := strings.HasPrefix(typed[i-1], "-")
		if visible.Has(name) && !isValueOfFlag {
			typed[i] = "@" + name
			return strings.Join(typed, " ")
		}
	}

	words := grammar.LooseWords(ask.Text)
	hasHost := func(c config.Cluster) bool {
		return slices.ContainsFunc(c.Hosts, func(h config.Host) bool { return slices.Contains(words, strings.ToLower(h.Name)) })
	}
	defaultCluster, _ := e.rights.ResolveCluster(ctx, ask.By, "", ask.Origin.Channel) // It is "" if the channel has no cluster.
	var withHost []string
	for _, c := range visible {
		if hasHost(c) {
			withHost = append(withHost, c.Name)
		}
	}

	if len(withHost) == 1 && withHost[0] != defaultCluster {
		return ask.Text + " @" + withHost[0]
	}
	return ask.Text
}
