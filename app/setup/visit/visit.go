// Package visit reaches the servers of `alsbot setup` with the login of the person who runs it. Only Authorize changes anything.
package visit

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"

	"alsbot/app/directread"
	"alsbot/app/setup/change"
	"alsbot/app/setup/firstconfig"
	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/jobs/reach"
)

// Visit holds the connections to the servers, and what was found there.
type Visit struct {
	// Scratch is an empty private directory.
	Scratch string
	// Accepted contains the lines of the service's known_hosts, and those accepted during the visit. Accept decides about the keys of hosts
	// that nobody knows yet, and refuses them with an error.
	Accepted []string
	Accept   func([]executor.HostKeyOf) error

	// Present describes the service's config. The search for data skips what that config leaves out.
	Present change.Overview

	// Servers contains the servers that Inspect was given, with what it found there.
	Servers []change.Server
	// Keys contains the host keys that the person trusts.
	Keys []executor.HostKeyOf
	// Bastions and Nodes are the logins that the service needs.
	Bastions, Nodes []Login

	exec *executor.Executor
}

// Login is one of the person's logins: at a server, at a bastion before it, or at another node of its cluster. For is that server.
type Login struct {
	executor.Target
	For firstconfig.Server
}

// Close ends the connections.
func (v *Visit) Close() {
	if v.exec != nil {
		_ = v.exec.Close() // All commands have ended.
	}
}

// Inspect logs in to the servers of a draft, and searches for their data. The error has a line for each server that alsbot can't work with.
func (v *Visit) Inspect(ctx context.Context, draft *firstconfig.Draft) error {
	// The draft, loaded as a config, describes the person's logins.
	path := filepath.Join(v.Scratch, "login.yaml")
	text := draft.Text(firstconfig.Paths{Store: firstconfig.StoreFile, Socket: firstconfig.SocketFile})
	if err := os.WriteFile(path, text, 0o600); err != nil {
		return err
	}

	cfg, err := config.Load(path, nil)
	if err != nil {
		return err
	}

	v.exec = executor.New(slog.New(slog.DiscardHandler))
	var errs []error // Each cluster gets its try, so that the person sees all problems at once.
	for i, members := range draft.Servers() {
		var servers []change.Server
		for _, member := range members {
			servers = append(servers, change.Server{Server: member})
		}

		err := v.inspectCluster(ctx, cfg.Clusters[i], servers)
		errs = append(errs, err)
		if errors.Is(err, context.Canceled) {
			break
		}
		v.Servers = append(v.Servers, servers...)
	}

	return errors.Join(errs...)
}

// inspectCluster collects the SSH logins and the host keys of one cluster. For plain hosts, it also fills servers with the data that it
// finds there. For an ALS cluster, servers contains only the core, which is the main node and lists the others.
func (v *Visit) inspectCluster(ctx context.Context, cl config.Cluster, servers []change.Server) (err error) {
	if cl.KnownHosts, err = v.copyKnownHosts(cl.KnownHosts); err != nil {
		return err
	}

	reader := directread.Reader{Exec: v.exec, Cluster: cl}
	names := cl.HostNames()
	if !cl.IsHosts() {
		names = []string{model.Core}
	}

	targets, err := v.addNodes(cl, model.Cluster{}, names, servers)
	if err != nil {
		return err
	}
	if err := v.addBastions(ctx, targets[0], servers[0].Server); err != nil {
		return err
	}
	if err := v.trustHostKeys(ctx, targets); err != nil {
		return err
	}
	if !cl.IsHosts() {
		return v.inspectALS(ctx, reader, servers)
	}

	err = eachTarget(targets, func(i int, _ executor.Target) error {
		known, _ := v.Present.Host(servers[i].Server)
		return Inspect(ctx, reader, &servers[i], known.Terms)
	})
	if err != nil {
		return err
	}
	return ctx.Err() // Inspect ignores some failures, also those from a cancellation.
}

// addNodes adds the SSH logins at the named hosts or ALS nodes to v.Nodes, where the service will later need its key. It returns those that
// v.Nodes didn't have yet. surveyed contains the nodes that the core (the main node) of an ALS cluster listed, if any.
// servers contains one server for each name, or only the core for all names.
func (v *Visit) addNodes(cl config.Cluster, surveyed model.Cluster, names []string, servers []change.Server) ([]executor.Target, error) {
	var added []executor.Target
	for i, name := range names {
		t, err := reach.Target(cl, surveyed.Nodes, name)
		if err != nil {
			return nil, err
		}

		// Each cluster has its own copy of known_hosts, so that file tells the clusters apart.
		isListed := slices.ContainsFunc(v.Nodes, func(node Login) bool { return node.Addr == t.Addr && node.KnownHosts == t.KnownHosts })
		if isListed {
			continue
		}

		t.Name = name
		if name == model.Core {
			t.Name = "the core"
		}

		server := servers[min(i, len(servers)-1)]
		added = append(added, t)
		v.Nodes = append(v.Nodes, Login{Target: t, For: server.Server})
	}

	return added, nil
}

// addBastions collects the host keys of the bastions on the route to a server, the nearest first, and adds their logins to v.Bastions.
// A bastion is listed once for plain hosts and once for ALS, because the service may use different keys for those.
func (v *Visit) addBastions(ctx context.Context, to executor.Target, server firstconfig.Server) error {
	bastions, err := to.Bastions()
	if err != nil {
		return err
	}

	for _, bastion := range bastions {
		if err := v.trustHostKeys(ctx, []executor.Target{bastion}); err != nil {
			return err
		}

		isListed := slices.ContainsFunc(v.Bastions, func(listed Login) bool {
			isSameBastion := listed.Name == bastion.Name && listed.Via == bastion.Via
			return isSameBastion && listed.For.IsCore == server.IsCore
		})
		if !isListed {
			v.Bastions = append(v.Bastions, Login{Target: bastion, For: server})
		}
	}

	return nil
}

// inspectALS asks the core of an ALS cluster for its other nodes, collects their host keys, and tests the login at each of them.
// The core is the last element of v.Nodes.
func (v *Visit) inspectALS(ctx context.Context, reader directread.Reader, core []change.Server) error {
	survey, err := reader.Survey(ctx)
	if err != nil {
		return explainError(v.Nodes[len(v.Nodes)-1].Target, err)
	}

	targets, err := v.addNodes(reader.Cluster, survey.Cluster, survey.Cluster.NodeNames(), core)
	if err != nil {
		return err
	}
	if err := v.trustHostKeys(ctx, targets); err != nil {
		return err
	}

	return eachTarget(targets, func(_ int, t executor.Target) error {
		_, err := Run(ctx, v.exec, t, "true")
		return err
	})
}

// eachTarget calls do for all targets in parallel, with each target's index. The error has a line for each failure.
func eachTarget(targets []executor.Target, do func(int, executor.Target) error) error {
	failures := make([]error, len(targets))
	fanout.Each(targets, func(t executor.Target) string { return t.Via + " " + t.Addr }, func(i int, t executor.Target) {
		failures[i] = explainError(t, do(i, t))
	})
	return errors.Join(failures...)
}

// explainError returns err with the name of its server, or nil for nil. It replaces the advice of an SSH error, which is about the config,
// because there may be no config yet.
func explainError(t executor.Target, err error) error {
	if err == nil {
		return nil
	}

	failure, isSSH := errors.AsType[*executor.Error](err)
	isLoginFailure := isSSH && (failure.Kind == executor.Denied || failure.Kind == executor.Setup)
	isUnderSudo := os.Getuid() == 0 && os.Getenv("SUDO_USER") != ""
	switch {
	case errors.As(err, new(*net.DNSError)):
		return fmt.Errorf("this machine can't find the name %s. Correct it, or give the host's IP address", t.Name)
	case isSSH && failure.Kind == executor.Unreachable:
		return fmt.Errorf("%s is unreachable (%s: %s). Start it, or correct its name. You can also add it later",
			t.Name, failure.Doing, failure.Cause)
	case isLoginFailure && isUnderSudo:
		return fmt.Errorf("%s: %s. Under sudo, setup has only root's SSH keys, so run it without sudo", t.Name, failure.Cause)
	case isLoginFailure:
		return fmt.Errorf("%s: %s. setup needs a login as %s without a password: use `ssh-copy-id`, or `ssh-add` for a key with a passphrase",
			t.Name, failure.Cause, t.User)
	}

	return fmt.Errorf("%s: %w", t.Name, err)
}

// Authorize adds the service's public key to authorized_keys at each of the logins. keyFor returns the key for a server. It is safe to
// repeat.
func (v *Visit) Authorize(ctx context.Context, logins []Login, keyFor func(firstconfig.Server) Key) error {
	var targets []executor.Target
	for _, l := range logins {
		targets = append(targets, l.Target)
	}

	return eachTarget(targets, func(i int, t executor.Target) error {
		key := keyFor(logins[i].For)
		if key.Public == "" { // By the config, the service uses an SSH agent there.
			return nil
		}
		if _, err := Run(ctx, v.exec, t, key.Authorize()...); err != nil {
			return fmt.Errorf("%w\nYou can add this line to authorized_keys of %s there:\n  %s", err, t.User, key.Public)
		}
		return nil
	})
}
