package service

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"alsbot/app/directread"
	"alsbot/app/setup/change"
	"alsbot/app/setup/visit"
	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/jobs/reach"
)

// This file reaches the servers of the config with the service's own logins.

type login struct {
	executor.Target
	cluster   string
	isBastion bool
	// unsurveyed is the error of a core that hasn't named its nodes.
	unsurveyed error
}

// failure is a login at which something has failed.
type failure struct {
	login
	err error
}

type failures []failure

// String has a line for each server, with its first failure.
func (all failures) String() string {
	var lines []string
	seen := map[string]bool{}
	for _, f := range all {
		if !seen[f.Name] {
			lines = append(lines, "- "+f.Name+": "+causeOf(f.err))
		}
		seen[f.Name] = true
	}
	return strings.Join(lines, "\n")
}

// causeOf leaves out the advice of an error of SSH, which is for those who edit the config themselves.
func causeOf(err error) string {
	if e, isOfSSH := errors.AsType[*executor.Error](err); isOfSSH {
		return e.Doing + ": " + e.Cause
	}
	return err.Error()
}

// loginsOf returns a cluster's bastions and plain hosts, or its bastions and its core. seen has the other nodes of ALS.
func loginsOf(cl config.Cluster, seen model.Cluster) (all []login) {
	names := cl.HostNames()
	if !cl.IsHosts() {
		names = append([]string{model.Core}, seen.NodeNames()...)
	}

	for i, name := range names {
		t, err := reach.Target(cl, seen.Nodes, name)
		if i == 0 {
			bastions, _ := t.Bastions() // Load has checked them.
			for _, b := range bastions {
				all = append(all, login{Target: b, cluster: cl.Name, isBastion: true})
			}
		}

		t.Name = name
		t.RunAs = "" // The key belongs to the account that logs in.
		if !cl.IsHosts() {
			t.Name = model.NodeName(name) + " of @" + cl.Name
		}
		if err == nil { // The service wouldn't log in to a node that the config doesn't allow either.
			all = append(all, login{Target: t, cluster: cl.Name})
		}
	}

	return all
}

// allLogins returns each login of some clusters once.
func allLogins(ctx context.Context, exec *executor.Executor, clusters []config.Cluster) (all []login) {
	isListed := map[[4]string]bool{}
	for _, cl := range clusters {
		var seen directread.Result
		var err error
		if !cl.IsHosts() {
			seen, err = directread.Reader{Exec: exec, Cluster: cl}.Survey(ctx)
		}

		for _, t := range loginsOf(cl, seen.Cluster) {
			if !t.isBastion {
				t.unsurveyed = err
			}
			if way := [4]string{t.Via, t.Addr, t.User, t.IdentityFile}; !isListed[way] || t.unsurveyed != nil {
				isListed[way] = true
				all = append(all, t)
			}
		}
	}

	return all
}

// loginsWithOwnKeys returns the logins that need a key of the service's, if only at a bastion. keys has other files for some keys.
func loginsWithOwnKeys(ctx context.Context, exec *executor.Executor, cfg *config.Config, keys map[string]string) []login {
	var clusters []config.Cluster
	for _, cl := range cfg.Clusters {
		clusters = append(clusters, withKeys(cl, keys))
	}
	isOwn := func(t executor.Target) bool { return change.IsOwnKey(t.IdentityFile) }
	return slices.DeleteFunc(allLogins(ctx, exec, clusters), func(t login) bool {
		bastions, _ := t.Bastions() // Load has checked them.
		return !isOwn(t.Target) && !slices.ContainsFunc(bastions, isOwn)
	})
}

// eachLogin calls do for several logins at once.
func eachLogin(all []login, do func(login) error) (failed failures) {
	// A command may replace a file in the home directory, so the logins to one account of a machine with two names take turns.
	errs := make([]error, len(all))
	var turns sync.Map
	fanout.Each(all, func(t login) string { return t.Via + " " + t.Addr }, func(i int, t login) {
		turn, _ := turns.LoadOrStore(t.User+" "+cmp.Or(strings.Join(executor.OwnKeys(t.Target), " "), t.Addr), new(sync.Mutex))
		turn.(*sync.Mutex).Lock()
		defer turn.(*sync.Mutex).Unlock()
		errs[i] = cmp.Or(t.unsurveyed, do(t))
	})

	for i, err := range errs {
		if err != nil {
			failed = append(failed, failure{all[i], err})
		}
	}

	return failed
}

// inspectKnown inspects some plain hosts of the config. It leaves out those at which the service's login doesn't work.
func inspectKnown(ctx context.Context, names []string) (found []change.Server, err error) {
	cfg, err := Load()
	if err != nil {
		return nil, err
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	hosts := change.Describe(cfg, func(executor.Target) bool { return false }).Hosts
	servers := make([]change.Server, len(names))
	fanout.Each(names, func(name string) string { return name }, func(i int, name string) {
		if k := slices.IndexFunc(hosts, func(h change.Host) bool { return h.Name == name && !h.IsCore }); k >= 0 {
			cl, _ := cfg.Cluster(hosts[k].Cluster)
			s := change.Server{Server: hosts[k].Server}
			if visit.Inspect(ctx, directread.Reader{Exec: exec, Cluster: cl}, &s, hosts[k].Terms) == nil {
				servers[i] = s
			}
		}
	})

	return slices.DeleteFunc(servers, func(s change.Server) bool { return s.Name == "" }), ctx.Err()
}
