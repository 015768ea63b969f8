// Package visit reaches the servers of `alsbot setup` with the login of the person who runs it. Only Authorize changes anything.
package visit

import (
	"cmp"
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

// Visit has the connections to the servers, and what was found there.
type Visit struct {
	// Scratch is an empty private directory.
	Scratch string
	// Accepted has the lines of the service's known_hosts. Accept decides about the keys of hosts that nobody knows yet.
	Accepted []string
	Accept   func([]executor.HostKeyOf) error

	// Present describes the service's config. The look for data passes over what that leaves out.
	Present change.Overview

	Servers []change.Server
	// Keys has the host keys that the person trusts.
	Keys []executor.HostKeyOf
	// Bastions and Nodes are the logins that the service needs.
	Bastions, Nodes []Login

	exec *executor.Executor
}

// Login is a login of the person's, on the way to a server or in its cluster.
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

// Inspect logs in to the servers of a draft, and looks for their data. The error has a line for each server that alsbot can't work with.
func (v *Visit) Inspect(ctx context.Context, draft *firstconfig.Draft) error {
	path := filepath.Join(v.Scratch, "login.yaml")
	if err := os.WriteFile(path, draft.Text(firstconfig.Paths{Store: firstconfig.StoreFile, Socket: firstconfig.SocketFile}),
		0o600); err != nil {
		return err
	}

	cfg, err := config.Load(path, nil)
	if err != nil {
		return err
	}

	v.exec = executor.New(slog.New(slog.DiscardHandler))
	for i, named := range draft.Servers() {
		servers := make([]change.Server, len(named))
		for k := range named {
			servers[k].Server = named[k]
		}
		err = errors.Join(err, v.cluster(ctx, cfg.Clusters[i], servers))
		if errors.Is(err, context.Canceled) {
			break
		}
		v.Servers = append(v.Servers, servers...)
	}

	return err
}

func (v *Visit) cluster(ctx context.Context, cl config.Cluster, servers []change.Server) (err error) {
	if cl.KnownHosts, err = v.copyOf(cl.KnownHosts); err != nil {
		return err
	}

	r := directread.Reader{Exec: v.exec, Cluster: cl}
	names := cl.HostNames()
	if !cl.IsHosts() {
		names = []string{model.Core}
	}

	targets, err := v.newTargets(cl, model.Cluster{}, names, servers)
	if err != nil {
		return err
	}
	if err := v.passBastions(ctx, targets[0], servers[0].Server); err != nil {
		return err
	}
	if err := v.trust(ctx, targets); err != nil {
		return err
	}
	if !cl.IsHosts() {
		return v.nodesOfALS(ctx, r, servers)
	}

	return cmp.Or(each(targets, func(i int, _ executor.Target) error {
		known, _ := v.Present.Host(servers[i].Server)
		return Inspect(ctx, r, &servers[i], known.Terms)
	}), ctx.Err())
}

// newTargets adds nodes to the visit, and returns those that it didn't have. servers has one for each name, or their core.
func (v *Visit) newTargets(cl config.Cluster, seen model.Cluster, names []string, servers []change.Server) ([]executor.Target, error) {
	var added []executor.Target
	for i, name := range names {
		t, err := reach.Target(cl, seen.Nodes, name)
		if err != nil {
			return nil, err
		}

		if !slices.ContainsFunc(v.Nodes, func(had Login) bool { return had.Addr == t.Addr && had.KnownHosts == t.KnownHosts }) {
			t.Name = name
			if name == model.Core {
				t.Name = "the core"
			}
			added = append(added, t)
			v.Nodes = append(v.Nodes, Login{t, servers[min(i, len(servers)-1)].Server})
		}
	}

	return added, nil
}

func (v *Visit) passBastions(ctx context.Context, to executor.Target, server firstconfig.Server) error {
	bastions, err := to.Bastions()
	for _, b := range bastions {
		if err := v.trust(ctx, []executor.Target{b}); err != nil {
			return err
		}
		if !slices.ContainsFunc(v.Bastions, func(had Login) bool {
			return had.Name == b.Name && had.Via == b.Via && had.For.IsCore == server.IsCore
		}) {
			v.Bastions = append(v.Bastions, Login{b, server})
		}
	}

	return err
}

// nodesOfALS logs in to the nodes that a core names.
func (v *Visit) nodesOfALS(ctx context.Context, r directread.Reader, core []change.Server) error {
	seen, err := r.Survey(ctx)
	if err != nil {
		return explained(v.Nodes[len(v.Nodes)-1].Target, err)
	}

	targets, err := v.newTargets(r.Cluster, seen.Cluster, seen.Cluster.NodeNames(), core)
	if err := errors.Join(err, v.trust(ctx, targets)); err != nil {
		return err
	}

	return each(targets, func(_ int, t executor.Target) error {
		_, err := Run(ctx, v.exec, t, "true")
		return err
	})
}

// each does something on all targets at once. The error has a line for each failure.
func each(targets []executor.Target, do func(int, executor.Target) error) error {
	failures := make([]error, len(targets))
	fanout.Each(targets, func(t executor.Target) string { return t.Via + " " + t.Addr }, func(i int, t executor.Target) {
		failures[i] = explained(t, do(i, t))
	})
	return errors.Join(failures...)
}

// explained names the server of an error. It replaces the advice that is about a config, because there is none yet.
func explained(t executor.Target, err error) error {
	failure, isOfSSH := errors.AsType[*executor.Error](err)
	switch {
	case err == nil:
		return nil
	case errors.As(err, new(*net.DNSError)):
		return fmt.Errorf("this machine can't find the name %s. Correct it, or give the host's IP address", t.Name)
	case isOfSSH && failure.Kind == executor.Unreachable:
		return fmt.Errorf("%s is unreachable (%s: %s). Start it, or correct its name. You can also add it later",
			t.Name, failure.Doing, failure.Cause)
	case isOfSSH && (failure.Kind == executor.Denied || failure.Kind == executor.Setup) && os.Getuid() == 0 && os.Getenv("SUDO_USER") != "":
		return fmt.Errorf("%s: %s. Under sudo, setup has only root's SSH keys, so run it without sudo", t.Name, failure.Cause)
	case isOfSSH && (failure.Kind == executor.Denied || failure.Kind == executor.Setup):
		return fmt.Errorf("%s: %s. setup needs a login as %s without a password: use `ssh-copy-id`, or `ssh-add` for a key with a passphrase",
			t.Name, failure.Cause, t.User)
	}

	return fmt.Errorf("%s: %w", t.Name, err)
}

// Authorize lets the service log in wherever some of the visit's logins lead. keyFor returns its public key. It can be repeated.
func (v *Visit) Authorize(ctx context.Context, logins []Login, keyFor func(firstconfig.Server) Key) error {
	var targets []executor.Target
	for _, l := range logins {
		targets = append(targets, l.Target)
	}

	return each(targets, func(i int, t executor.Target) error {
		key := keyFor(logins[i].For)
		if key.Public == "" { // The config has the service use an agent there.
			return nil
		}
		if _, err := Run(ctx, v.exec, t, key.Authorize()...); err != nil {
			return fmt.Errorf("%w\nYou can add this line to authorized_keys of %s there:\n  %s", err, t.User, key.Public)
		}
		return nil
	})
}
