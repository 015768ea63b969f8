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

// login is one login of the service, at a host, a node of ALS or a bastion.
type login struct {
	executor.Target
	cluster   string
	isBastion bool
	// surveyErr is set if the core of the login's ALS cluster couldn't list its nodes.
	surveyErr error
}

// failure is a login at which a command failed.
type failure struct {
	login
	err error
}

type failures []failure

// String returns a line for each server, with its first failure.
func (list failures) String() string {
	var lines []string
	seen := map[string]bool{}
	for _, f := range list {
		if !seen[f.Name] {
			lines = append(lines, "- "+f.Name+": "+causeOf(f.err))
		}
		seen[f.Name] = true
	}
	return strings.Join(lines, "\n")
}

// causeOf returns the text of an error. Of an SSH error, it leaves out the advice, which is for people who edit the config themselves.
func causeOf(err error) string {
	if sshErr, isSSH := errors.AsType[*executor.Error](err); isSSH {
		return sshErr.Doing + ": " + sshErr.Cause
	}
	return err.Error()
}

// loginsOf returns the service's SSH logins for a cluster: at its bastions, and then at its plain hosts or at the nodes of ALS.
// For ALS, the config names the core, which is the main node, and surveyed contains the nodes that the core has listed.
func loginsOf(cl config.Cluster, surveyed model.Cluster) (logins []login) {
	names := cl.HostNames()
	if !cl.IsHosts() {
		names = append([]string{model.Core}, surveyed.NodeNames()...)
	}

	for i, name := range names {
		target, err := reach.Target(cl, surveyed.Nodes, name)
		if i == 0 { // All hosts of a cluster have the same bastions.
			bastions, _ := target.Bastions() // Load checked them.
			for _, bastion := range bastions {
				logins = append(logins, login{Target: bastion, cluster: cl.Name, isBastion: true})
			}
		}
		if err != nil { // The config doesn't allow this node, so the service wouldn't log in there either.
			continue
		}

		target.Name = name
		if !cl.IsHosts() {
			target.Name = model.NodeName(name) + " of @" + cl.Name
		}
		target.RunAs = "" // The key belongs to the account that logs in.
		logins = append(logins, login{Target: target, cluster: cl.Name})
	}

	return logins
}

// allLogins returns the service's SSH logins at all bastions, hosts and nodes of some clusters, each once. It asks the core (the main node)
// of each ALS cluster for the other nodes. If that fails, the core's login carries the error, and is listed even if it is a duplicate.
func allLogins(ctx context.Context, exec *executor.Executor, clusters []config.Cluster) (logins []login) {
	type loginID struct{ via, addr, user, keyFile string }
	isListed := map[loginID]bool{}
	for _, cl := range clusters {
		var survey directread.Result
		var surveyErr error
		if !cl.IsHosts() {
			survey, surveyErr = directread.Reader{Exec: exec, Cluster: cl}.Survey(ctx)
		}

		for _, l := range loginsOf(cl, survey.Cluster) {
			if !l.isBastion {
				l.surveyErr = surveyErr
			}

			id := loginID{l.Via, l.Addr, l.User, l.IdentityFile}
			if !isListed[id] || l.surveyErr != nil {
				isListed[id] = true
				logins = append(logins, l)
			}
		}
	}

	return logins
}

// loginsWithOwnKeys returns the SSH logins that use a key file from the service's own directory, at the host or at one of its bastions.
// Other keys may be a person's too. replacements maps key files of the config to the files that the logins use instead. It may be nil.
func loginsWithOwnKeys(ctx context.Context, exec *executor.Executor, cfg *config.Config, replacements map[string]string) (logins []login) {
	var clusters []config.Cluster
	for _, cl := range cfg.Clusters {
		clusters = append(clusters, withKeys(cl, replacements))
	}

	usesOwnKey := func(t executor.Target) bool { return change.IsOwnKey(t.IdentityFile) }
	for _, l := range allLogins(ctx, exec, clusters) {
		bastions, _ := l.Bastions() // Load checked them.
		if usesOwnKey(l.Target) || slices.ContainsFunc(bastions, usesOwnKey) {
			logins = append(logins, l)
		}
	}
	return logins
}

// eachLogin calls do for several SSH logins in parallel, and returns those that failed. A login has a surveyErr if its ALS cluster couldn't
// list its nodes. It then counts as failed whatever do returns, because the other nodes of that cluster were missed.
func eachLogin(logins []login, do func(login) error) (failed failures) {
	errs := make([]error, len(logins))
	var accountLocks sync.Map
	fanout.Each(logins, func(l login) string { return l.Via + " " + l.Addr }, func(i int, l login) {
		// A command may replace a file in the home directory, so the logins to one account run one after the other. The host keys
		// recognize a machine that has two names.
		machineKey := cmp.Or(strings.Join(executor.OwnKeys(l.Target), " "), l.Addr)
		stored, _ := accountLocks.LoadOrStore(l.User+" "+machineKey, new(sync.Mutex))
		accountLock := stored.(*sync.Mutex)
		accountLock.Lock()
		defer accountLock.Unlock()

		err := do(l)
		errs[i] = cmp.Or(l.surveyErr, err)
	})

	for i, err := range errs {
		if err != nil {
			failed = append(failed, failure{logins[i], err})
		}
	}

	return failed
}

// inspectKnown searches the named plain hosts of the config for data to back up, with the service's SSH login.
// It leaves out a host whose inspection fails, and a name that the config doesn't have.
func inspectKnown(ctx context.Context, names []string) ([]change.Server, error) {
	cfg, err := Load()
	if err != nil {
		return nil, err
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	hosts := change.Describe(cfg, func(executor.Target) bool { return false }).Hosts // The inspection finds out which host is this one.
	servers := make([]change.Server, len(names))
	fanout.Each(names, func(name string) string { return name }, func(i int, name string) {
		k := slices.IndexFunc(hosts, func(h change.Host) bool { return h.Name == name && !h.IsCore })
		if k < 0 {
			return
		}

		host := hosts[k]
		cl, _ := cfg.Cluster(host.Cluster)
		server := change.Server{Server: host.Server}
		if err := visit.Inspect(ctx, directread.Reader{Exec: exec, Cluster: cl}, &server, host.Terms); err == nil {
			servers[i] = server
		}
	})

	inspected := slices.DeleteFunc(servers, func(s change.Server) bool { return s.Name == "" })
	return inspected, ctx.Err()
}
