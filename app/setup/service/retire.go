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

// This file removes the service's key, apt pins and kept packages from the hosts that left the config.

// refuseIfRunning returns an error if one of alsbot's runs, such as a patch, is changing a host that --remove takes out of the config.
func (root Root) refuseIfRunning(ctx context.Context, result change.Result) error {
	for _, l := range result.Leaving {
		var running []runs.Run
		// A service that doesn't answer runs nothing. When it starts, it compares an interrupted run with the config.
		_ = root.Connect(result.Config).Ask(ctx, http.MethodGet, "/runs?brief&n=100&state=running&cluster="+url.QueryEscape(l.Cluster),
			&running)
		for _, run := range running {
			if changesHost(run, l.Name) {
				return fmt.Errorf("run %s (%s) is at work on %s. Wait until it has ended, or run `sudo alsbot cancel %[1]s`", run.ID, run.Text, l.Name)
			}
		}
	}

	return nil
}

// changesHost reports whether a run's plan changes something, and has a step on the given host.
func changesHost(run runs.Run, host string) bool {
	if run.Plan == nil || run.Plan.Effect == model.Read {
		return false
	}
	return slices.ContainsFunc(run.Plan.Steps, func(s model.Step) bool { return s.Node == host })
}

func hasHost(cfg *config.Config, name string) bool {
	return slices.ContainsFunc(cfg.Clusters, func(cl config.Cluster) bool { return slices.Contains(cl.HostNames(), name) })
}

var retireScript = nodescript.Load("apt/retire.sh")

// retireAll removes alsbot's SSH key, apt pins and kept packages from the hosts that left the config, and shows the result.
// A host on which that fails stays in rec.Leaving, but is no longer due. It is only tried again if --remove names it again.
func (root Root) retireAll(ctx context.Context, cfg *config.Config, rec *record) error {
	rec.Retired = slices.DeleteFunc(rec.Retired, func(name string) bool { return hasHost(cfg, name) }) // A host may have come back.
	isAnyDue := slices.ContainsFunc(rec.Leaving, func(l leaver) bool { return l.IsDue })
	if !isAnyDue {
		return nil
	}

	exec := executor.New(slog.New(slog.DiscardHandler))
	defer exec.Close() //nolint:errcheck // All commands have ended.

	// With the service's ID, the executor can recognize a host that another installation of alsbot has taken over.
	if err := root.Connect(cfg).Ask(ctx, http.MethodGet, "/installation", &exec.Owner); err != nil {
		return fmt.Errorf("asking the service for its ID: %w", err)
	}

	// The boot IDs show whether a leaving host is the same machine as one that stays under another name.
	staying := readBootIDs(ctx, exec, allLogins(ctx, exec, cfg.Clusters))
	var pending []leaver
	for _, l := range rec.Leaving {
		if !l.IsDue {
			pending = append(pending, l)
			continue
		}

		lines, err := retire(ctx, exec, l.Leaver, staying, rec.Spread)
		if ctx.Err() != nil {
			return ctx.Err()
		}

		if err != nil {
			lines = []string{l.Name + " has left the config, and its backups stay. It may still have alsbot's key, pins and kept packages: " +
				causeOf(err) + ".", "If it comes back, run this again:", "  alsbot setup --remove " + l.Name}
			pending = append(pending, leaver{Leaver: l.Leaver, IsDue: false})
		} else {
			rec.Retired = prose.Unique(append(rec.Retired, l.Name))
		}

		root.Show("\n" + strings.Join(lines, "\n"))
	}

	rec.Leaving = pending
	return nil
}

// retire cleans up a host that left the config, and returns lines that describe the result. It removes alsbot's SSH key, its apt pins, and
// the packages that it kept for an undo. It removes nothing if one of the logins in staying leads to the same machine.
// spread contains further public keys of the service that the host may have.
func retire(ctx context.Context, exec *executor.Executor, l change.Leaver, staying []bootedLogin, spread []string) ([]string, error) {
	target := l.Target()
	leaving := bootedLogin{login{Target: target}, bootIDOf(ctx, exec, target)}
	if other := otherName(leaving, staying); other != "" {
		return []string{l.Name + " has left @" + l.Cluster + ". " +
			"Everything stays on its machine, because alsbot still uses that as " + other + "."}, nil
	}

	// If another installation of alsbot has taken the host over, the pins and the packages are that installation's.
	_, err := exec.List(ctx, target)
	refusal, isRefused := errors.AsType[*executor.Error](err)
	isForeign := isRefused && refusal.Kind == executor.Foreign
	var output []byte
	if !isForeign {
		if output, err = visit.Run(ctx, exec, target, retireScript.Command(target.RunsDir)...); err != nil {
			return nil, err
		}
	}

	// This needs the login, so it comes before the key is removed.
	reader := directread.Reader{Exec: fixedLogin{exec, target}, Cluster: singleHostCluster(l.Name)}
	needs, err := reader.Needs(ctx, l.Name)
	if err != nil {
		return nil, err
	}

	var lines []string
	if change.IsOwnKey(target.IdentityFile) {
		target.RunAs = "" // The key belongs to the account that logs in.
		keys := append(slices.Clip(spread), publicKeyIn(target.IdentityFile))
		if _, err := visit.Run(ctx, exec, target, revokeScript.Command(keys...)...); err != nil {
			return nil, err
		}
		lines = []string{l.Name + " is retired, and alsbot's key is gone there. Its backups stay."}
	} else {
		lines = []string{l.Name + " is retired, and its backups stay. The key for its login stays too, because it may be somebody else's."}
	}

	for _, line := range printed.Lines(output) {
		if version, isLifted := strings.CutPrefix(line, "apt:lifted "); isLifted {
			lines = append(lines, "apt there no longer holds back "+printed.Printable(version, 100)+".")
		}
	}

	// HasUnattended is true if unattended-upgrades is on.
	if !needs.HasUnattended && !isForeign {
		lines = append(lines, "Nothing patches "+l.Name+" any more. If it stays in use, switch unattended-upgrades on there:",
			"  sudo rm -f /etc/apt/apt.conf.d/99zz-alsbot; sudo apt install unattended-upgrades")
	}
	return lines, nil
}

// fixedLogin is a directread.Execer that runs each command with one login, whatever target it is given.
type fixedLogin struct {
	exec   *executor.Executor
	target executor.Target
}

func (l fixedLogin) Exec(ctx context.Context, _ executor.Target, argv []string, out io.Writer) (int, error) {
	return l.exec.Exec(ctx, l.target, argv, out)
}

// bootedLogin is a login with the boot ID of its machine. The ID is "" if the machine didn't answer.
type bootedLogin struct {
	login
	bootID string
}

// bootIDOf asks a machine for its boot ID, and returns "" if it doesn't answer.
func bootIDOf(ctx context.Context, exec *executor.Executor, t executor.Target) string {
	output, _ := visit.Run(ctx, exec, t, roll.BootProbe("").Command()...) // Without an answer, the ID is unknown.
	return turn.BootID(output)
}

// readBootIDs asks the machines of some logins for their boot IDs, in parallel.
func readBootIDs(ctx context.Context, exec *executor.Executor, logins []login) []bootedLogin {
	booted := make([]bootedLogin, len(logins))
	fanout.Each(logins, func(t login) string { return t.Via + " " + t.Addr }, func(i int, t login) {
		booted[i] = bootedLogin{t, bootIDOf(ctx, exec, t.Target)}
	})
	return booted
}

// otherName returns the name under which the config still has the machine of a removed host, as "NAME in @CLUSTER", or "".
// It recognizes a machine by its address or its boot ID. Clones share their SSH host keys, so those only decide if a boot ID is unknown.
func otherName(leaving bootedLogin, staying []bootedLogin) string {
	keys := executor.OwnKeys(leaving.Target)
	for _, other := range staying {
		isSame := other.bootID == leaving.bootID
		if other.bootID == "" || leaving.bootID == "" {
			isSame = slices.ContainsFunc(executor.OwnKeys(other.Target), func(key string) bool { return slices.Contains(keys, key) })
		}
		hasSameAddress := machine.IDOf(other.Addr, other.Via) == machine.IDOf(leaving.Addr, leaving.Via)
		if isSame || hasSameAddress {
			return strings.TrimSuffix(other.Name, " of @"+other.cluster) + " in @" + other.cluster
		}
	}

	return ""
}
