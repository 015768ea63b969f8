package service

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"alsbot/app/directread"
	"alsbot/app/setup/change"
	"alsbot/app/setup/visit"
	"alsbot/executor"
	"alsbot/executor/fanout"
	"alsbot/internal/config"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/nodescript"
	"alsbot/internal/patch/roll"
	"alsbot/internal/runs"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file takes the service's key, pins and kept packages off the hosts that have left the config.

// refuseIfAtWork refuses to take a host out of a cluster in which a run is changing something.
func (root Root) refuseIfAtWork(ctx context.Context, r change.Result) error {
	for _, l := range r.Leaving {
		var running []runs.Run
		// A service that doesn't answer has no run at work. It compares an interrupted run with the config when it starts.
		_ = root.Connect(r.Config).Ask(ctx, http.MethodGet, "/runs?brief&n=100&state=running&cluster="+url.QueryEscape(l.Cluster), &running)
		for _, run := range running {
			if run.Plan != nil && run.Plan.Effect != model.Read &&
				slices.ContainsFunc(run.Plan.Steps, func(s model.Step) bool { return s.Node == l.Name }) {
				return fmt.Errorf("run %s (%s) is at work on %s. Wait until it has ended, or run `sudo alsbot cancel %[1]s`", run.ID, run.Text, l.Name)
			}
		}
	}

	return nil
}

func hasHost(cfg *config.Config, name string) bool {
	return slices.ContainsFunc(cfg.Clusters, func(cl config.Cluster) bool { return slices.Contains(cl.HostNames(), name) })
}

var retireScript = nodescript.Load("apt/retire.sh")

// retireAll retires the hosts that are due. One that doesn't answer stays on record.
func (root Root) retireAll(ctx context.Context, cfg *config.Config, notes *record) error {
	notes.Retired = slices.DeleteFunc(notes.Retired, func(name string) bool { return hasHost(cfg, name) })
	if !slices.ContainsFunc(notes.Leaving, func(l leaver) bool { return l.IsDue }) {
		return nil
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	if err := root.Connect(cfg).Ask(ctx, http.MethodGet, "/installation", &exec.Owner); err != nil {
		return fmt.Errorf("asking the service for its ID: %w", err)
	}

	staying := readBootIDs(ctx, exec, allLogins(ctx, exec, cfg.Clusters))
	var left []leaver
	for _, l := range notes.Leaving {
		if !l.IsDue {
			left = append(left, l)
			continue
		}

		lines, err := retire(ctx, exec, l.Leaver, staying, notes.Spread)
		if ctx.Err() != nil {
			return ctx.Err()
		}

		if err != nil {
			lines = []string{l.Name + " has left the config, and its backups stay. It may still have alsbot's key, pins and kept packages: " +
				causeOf(err) + ".", "If it comes back, run this again:", "  alsbot setup --remove " + l.Name}
			left = append(left, leaver{l.Leaver, false})
		} else {
			notes.Retired = prose.Unique(append(notes.Retired, l.Name))
		}

		root.Show("\n" + strings.Join(lines, "\n"))
	}

	notes.Leaving = left
	return nil
}

// retire cleans one host, and says what became of it. spread has further public keys that the host may have.
func retire(ctx context.Context, exec *executor.Executor, l change.Leaver, staying []booted, spread []string) (lines []string, err error) {
	t := l.Target()
	if other := otherName(booted{login{Target: t}, bootIDOf(ctx, exec, t)}, staying); other != "" {
		return []string{l.Name + " has left @" + l.Cluster + ". " +
			"Everything stays on its machine, because alsbot still uses that as " + other + "."}, nil
	}

	_, err = exec.List(ctx, t)
	refusal, _ := errors.AsType[*executor.Error](err)
	isForeign := refusal != nil && refusal.Kind == executor.Foreign // The pins and the packages are then another installation's.
	var output []byte
	if !isForeign {
		if output, err = visit.Run(ctx, exec, t, retireScript.Command(t.RunsDir)...); err != nil {
			return nil, err
		}
	}

	has, err := directread.Reader{Exec: loggedIn{exec, t}, Cluster: clusterOf(l.Name)}.Needs(ctx, l.Name)
	lines = []string{l.Name + " is retired, and alsbot's key is gone there. Its backups stay."}
	if !change.IsOwnKey(t.IdentityFile) {
		lines = []string{l.Name + " is retired, and its backups stay. The key for its login stays too, because it may be somebody else's."}
	} else if err == nil {
		t.RunAs = "" // The key belongs to the account that logs in.
		_, err = visit.Run(ctx, exec, t, revokeScript.Command(append(slices.Clip(spread), publicKeyIn(t.IdentityFile))...)...)
	}

	for _, line := range printed.Lines(output) {
		if version, isLifted := strings.CutPrefix(line, "apt:lifted "); isLifted {
			lines = append(lines, "apt there no longer holds back "+printed.Printable(version, 100)+".")
		}
	}

	if !has.HasUnattended && !isForeign {
		lines = append(lines, "Nothing patches "+l.Name+" any more. If it stays in use, switch unattended-upgrades on there:",
			"  sudo rm -f /etc/apt/apt.conf.d/99zz-alsbot; sudo apt install unattended-upgrades")
	}
	return lines, err
}

// loggedIn runs each command with one login.
type loggedIn struct {
	exec *executor.Executor
	as   executor.Target
}

func (l loggedIn) Exec(ctx context.Context, _ executor.Target, argv []string, out io.Writer) (int, error) {
	return l.exec.Exec(ctx, l.as, argv, out)
}

// booted is a login with the boot ID of its machine, which is "" if the machine hasn't answered.
type booted struct {
	login
	id string
}

func bootIDOf(ctx context.Context, exec *executor.Executor, t executor.Target) string {
	output, _ := visit.Run(ctx, exec, t, roll.BootProbe("").Command()...) // Without an answer, the ID is unknown.
	return turn.BootID(output)
}

func readBootIDs(ctx context.Context, exec *executor.Executor, logins []login) []booted {
	all := make([]booted, len(logins))
	fanout.Each(logins, func(t login) string { return t.Via + " " + t.Addr }, func(i int, t login) {
		all[i] = booted{t, bootIDOf(ctx, exec, t.Target)}
	})
	return all
}

// otherName returns a name that the config still has for a machine, or "". Clones share their host keys, so those decide only where a
// boot ID is unknown.
func otherName(leaving booted, staying []booted) string {
	keys := executor.OwnKeys(leaving.Target)
	for _, other := range staying {
		isSame := other.id == leaving.id
		if other.id == "" || leaving.id == "" {
			isSame = slices.ContainsFunc(executor.OwnKeys(other.Target), func(key string) bool { return slices.Contains(keys, key) })
		}
		if isSame || machine.IDOf(other.Addr, other.Via) == machine.IDOf(leaving.Addr, leaving.Via) {
			return strings.TrimSuffix(other.Name, " of @"+other.cluster) + " in @" + other.cluster
		}
	}

	return ""
}
