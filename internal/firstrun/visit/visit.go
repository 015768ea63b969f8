// Package visit reaches the servers of `alsbot setup` with the login of the person who runs it. Only Authorize changes anything.
package visit

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"alsbot/config"
	"alsbot/executor"
	"alsbot/internal/fanout"
	"alsbot/internal/machine/coverage"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/ops/hostbackup"
	"alsbot/internal/setup/firstconfig"
	"alsbot/internal/survey"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/shell"
	"alsbot/jobs"
)

// Visit has the connections to the servers, and what was found there.
type Visit struct {
	// Scratch is an empty private directory.
	Scratch string
	// Accepted has the lines of the service's known_hosts. Accept decides about the keys of hosts that nobody knows yet.
	Accepted []string
	Accept   func([]executor.HostKeyOf) error

	// Earlier has the answers of an earlier call. The look for data passes over their copies.
	Earlier firstconfig.Answers

	Servers []firstconfig.Server
	// Keys has the host keys that the person trusts.
	Keys []executor.HostKeyOf
	// Bastions and Nodes are the logins that the service needs.
	Bastions, Nodes []executor.Target

	exec *executor.Executor
}

// Close ends the connections.
func (v *Visit) Close() {
	if v.exec != nil {
		_ = v.exec.Close() // All commands have ended.
	}
}

// Look logs in to the servers of a draft, and looks for their data. The error has a line for each server that alsbot can't work with.
func (v *Visit) Look(ctx context.Context, draft *firstconfig.Draft) error {
	path := filepath.Join(v.Scratch, "login.yaml")
	if err := os.WriteFile(path, draft.Text(firstconfig.Places{Store: firstconfig.StoreFile, Socket: firstconfig.SocketFile}),
		0o600); err != nil {
		return err
	}
	cfg, err := config.Load(path, nil)
	if err != nil {
		return err
	}
	v.exec = executor.New(slog.New(slog.DiscardHandler))
	for i, servers := range draft.Servers() {
		err = errors.Join(err, v.cluster(ctx, cfg.Clusters[i], servers))
		if errors.Is(err, context.Canceled) {
			break
		}
		v.Servers = append(v.Servers, servers...)
	}
	return err
}

func (v *Visit) cluster(ctx context.Context, cl config.Cluster, servers []firstconfig.Server) (err error) {
	if cl.KnownHosts, err = v.copyOf(cl.KnownHosts); err != nil {
		return err
	}
	r := survey.Reader{Exec: v.exec, Cluster: cl}
	names := cl.HostNames()
	if !cl.IsHosts() {
		names = []string{model.Core}
	}
	targets, err := v.newTargets(cl, model.Cluster{}, names)
	if err != nil {
		return err
	}
	if err := v.passBastions(ctx, targets[0]); err != nil {
		return err
	}
	if err := v.trust(ctx, targets); err != nil {
		return err
	}
	if !cl.IsHosts() {
		return v.nodesOfALS(ctx, r)
	}
	if err := each(targets, func(i int, t executor.Target) error { return readNeeds(ctx, r, t, &servers[i]) }); err != nil {
		return err
	}
	terms := map[string]coverage.Terms{}
	for _, name := range names {
		terms[name] = v.Earlier.Terms(name)
	}
	results, _ := r.Probe(ctx, model.Cluster{Kind: model.HostsCluster}, hostbackup.SurveyProbes(names, terms)) // A survey has its own doubt.
	surveys := hostbackup.ReadSurveys(results)
	for i, s := range servers {
		servers[i].Data = surveys[s.Name]
	}
	return ctx.Err()
}

// newTargets adds nodes to the visit, and returns those that it didn't have.
func (v *Visit) newTargets(cl config.Cluster, seen model.Cluster, names []string) (added []executor.Target, err error) {
	for _, name := range names {
		t, err := jobs.Target(cl, seen.Nodes, name)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(v.Nodes, func(had executor.Target) bool { return had.Addr == t.Addr && had.KnownHosts == t.KnownHosts }) {
			t.Name = name
			if name == model.Core {
				t.Name = "the core"
			}
			added = append(added, t)
		}
	}
	v.Nodes = append(v.Nodes, added...)
	return added, nil
}

func (v *Visit) passBastions(ctx context.Context, to executor.Target) error {
	bastions, err := to.Bastions()
	for _, b := range bastions {
		if err := v.trust(ctx, []executor.Target{b}); err != nil {
			return err
		}
		if !slices.ContainsFunc(v.Bastions, func(had executor.Target) bool { return had.Name == b.Name && had.Via == b.Via }) {
			v.Bastions = append(v.Bastions, b)
		}
	}
	return err
}

// nodesOfALS logs in to the nodes that a core names.
func (v *Visit) nodesOfALS(ctx context.Context, r survey.Reader) error {
	seen, err := r.Survey(ctx)
	if err != nil {
		return explained(v.Nodes[len(v.Nodes)-1], err)
	}
	targets, err := v.newTargets(r.Cluster, seen.Cluster, seen.Cluster.NodeNames())
	if err := errors.Join(err, v.trust(ctx, targets)); err != nil {
		return err
	}
	return each(targets, func(_ int, t executor.Target) error { return v.run(ctx, t, []string{"true"}) })
}

func readNeeds(ctx context.Context, r survey.Reader, t executor.Target, s *firstconfig.Server) error {
	has, err := r.Needs(ctx, s.Name)
	s.IsOwn, s.HasUnattended = has.IsOwn, has.HasUnattended
	switch {
	case err != nil:
		return err
	case !has.HasAnswered:
		return fmt.Errorf("the login of %s runs no commands. Its shell has printed %q", t.User, has.Output)
	case !has.HasRoot:
		rule := shell.Quote(`"` + t.User + `" ALL=(ALL) NOPASSWD: ALL`)
		return fmt.Errorf("sudo is missing or asks %s for a password, which the service can't type. Run this there as root:\n  "+
			"(umask 337; echo %s >>/etc/sudoers.d/zz-alsbot)", t.User, rule)
	case !has.HasApt:
		return errors.New("it has no apt, and setup is for Debian and Ubuntu. Leave this host out")
	}
	return nil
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
	case isOfSSH && failure.Kind == executor.Unreachable:
		return fmt.Errorf("%s is unreachable (%s: %s). Start it, or correct its name. You can also add a plain host later",
			t.Name, failure.Doing, failure.Cause)
	case isOfSSH && (failure.Kind == executor.Denied || failure.Kind == executor.Setup) && os.Getuid() == 0 && os.Getenv("SUDO_USER") != "":
		return fmt.Errorf("%s: %s. Under sudo, setup has only root's SSH keys, so run it without sudo", t.Name, failure.Cause)
	case isOfSSH && (failure.Kind == executor.Denied || failure.Kind == executor.Setup):
		return fmt.Errorf("%s: %s. setup needs a login as %s without a password: use `ssh-copy-id`, or `ssh-add` for a key with a passphrase",
			t.Name, failure.Cause, t.User)
	}
	return fmt.Errorf("%s: %w", t.Name, err)
}

func (v *Visit) run(ctx context.Context, t executor.Target, argv []string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var out lastWrite
	status, err := v.exec.Exec(ctx, t, model.Step{Argv: argv}.Command(), &out)
	if err == nil && status != 0 {
		err = fmt.Errorf("the command has ended with status %d%s", status, printed.LastLine(out))
	}
	return err
}

// lastWrite keeps the end of an output.
type lastWrite []byte

func (l *lastWrite) Write(p []byte) (int, error) {
	all := append(*l, p...)
	*l = bytes.Clone(all[max(0, len(all)-1024):])
	return len(p), nil
}

var authorizeScript = nodescript.Load("host/authorize.sh")

// Authorize lets a public key log in to some of the visit's targets. It can be repeated.
func (v *Visit) Authorize(ctx context.Context, targets []executor.Target, key string) error {
	return each(targets, func(_ int, t executor.Target) error { return v.run(ctx, t, authorizeScript.Command(key)) })
}
