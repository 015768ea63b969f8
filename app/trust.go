package app

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"

	"alsbot/als"
	"alsbot/config"
	"alsbot/executor"
	"alsbot/jobs"
)

// Trust calls each with the host keys that a cluster's bastions and nodes offer, and
// prints what to do next. With add, it writes the unknown ones to known_hosts,
// after note has the audit log know of them. It never writes a changed key.
//
// It logs in only to hosts that were trusted before the call. So a call with add
// accepts no host that the same call without add wouldn't have shown.
func Trust(ctx context.Context, cfg *config.Config, name string, add bool, note func(Trusted) error, each func(executor.HostKeyOf), out io.Writer) error {
	cl, err := ClusterNamed(cfg, name)
	if err != nil {
		return err
	}
	for _, l := range executor.UnreadLines(cl.KnownHosts) {
		_, _ = fmt.Fprintf(out, "%s\n", unreadLine(cl.KnownHosts, l))
	}
	s := &keySurvey{exec: executor.New(slog.New(slog.DiscardHandler)), each: each, next: "the nodes that the core names"}
	defer s.exec.Close() //nolint:errcheck // the process ends here
	if err := s.cluster(ctx, cfg, cl); err != nil {
		return err
	}
	switch {
	case len(s.lines) == 0:
		_, err = fmt.Fprintf(out, "\nEvery key of @%s is trusted. To check everything else, run `alsbot check --connect`.\n", cl.Name)
	case !add:
		_, err = fmt.Fprintf(out, "\nCompare the fingerprints with the hosts' consoles "+
			"(ssh-keygen -lf /etc/ssh/ssh_host_ecdsa_key.pub), then run `alsbot trust %s --yes`.\n", cl.Name)
	default:
		if err = addKeys(Trusted{Cluster: cl.Name, File: cl.KnownHosts, Keys: s.names}, s.lines, note); err == nil {
			_, err = fmt.Fprintf(out, "\nAdded to %s: %s. Run `alsbot trust %s` again to see %s.\n", cl.KnownHosts, count(len(s.lines), "key"),
				cl.Name, s.next)
		}
	}
	return err
}

// keySurvey collects the unknown host keys of a cluster.
type keySurvey struct {
	exec         *executor.Executor
	each         func(executor.HostKeyOf)
	lines, names []string // of each unknown key: for known_hosts, and for the audit log
	next         string   // the hosts that can be asked once those keys are trusted
}

// cluster asks the bastions in their order, then the nodes, as far as trusted hosts lead.
func (s *keySurvey) cluster(ctx context.Context, cfg *config.Config, cl config.Cluster) error {
	targets, err := trustTargets(cl)
	if err != nil {
		return err
	}
	bastions, err := targets[0].Bastions()
	if err != nil {
		return err
	}
	for _, b := range bastions {
		if trusted, err := s.host(ctx, b); err != nil || !trusted {
			s.next = "the hosts behind the " + b.Name
			return err
		}
	}
	if err := s.hosts(ctx, targets); err != nil || len(s.lines) > 0 {
		return err
	}
	// Only a trusted core can name the other nodes.
	more, err := others(ctx, s.exec, cfg, cl, targets)
	return errors.Join(err, s.hosts(ctx, more))
}

// hosts asks every host. It stops at a bastion's refusal: more failed logins could lock alsbot out.
func (s *keySurvey) hosts(ctx context.Context, targets []executor.Target) (bad error) {
	for _, t := range targets {
		_, err := s.host(ctx, t)
		bad = errors.Join(bad, err)
		if e := (*executor.Error)(nil); errors.As(err, &e) && e.Kind == executor.Denied {
			break
		}
	}
	return bad
}

// host asks a host for its keys, and reports whether one of them is trusted.
func (s *keySurvey) host(ctx context.Context, t executor.Target) (trusted bool, bad error) {
	keys, bad := s.exec.HostKeys(ctx, t)
	for _, k := range keys {
		s.each(k)
		switch k.Standing {
		case executor.Changed:
			bad = errors.Join(bad, changedKey(k, t.KnownHosts))
		case executor.Unknown:
			s.lines, s.names = append(s.lines, k.Line), append(s.names, fmt.Sprintf("%s %s %s", k.Addr, k.Type, k.Fingerprint))
		case executor.Trusted:
			trusted = true
		}
	}
	return trusted, bad
}

// addKeys writes lines to known_hosts, after note has put them on record.
func addKeys(trusted Trusted, lines []string, note func(Trusted) error) error {
	if err := note(trusted); err != nil {
		return fmt.Errorf("no key was added, because the audit log can't be written: %w", err)
	}
	if err := appendLines(trusted.File, lines); err != nil {
		trusted.Failed = err.Error()
		return errors.Join(err, note(trusted))
	}
	return nil
}

func changedKey(k executor.HostKeyOf, file string) error {
	return fmt.Errorf("the %s key of %s has changed: find out why. If the node was rebuilt, "+
		"run `ssh-keygen -f %s -R %q && chmod 644 %[3]s` as the owner of that directory. Then run this again",
		k.Type, k.Addr, file, knownName(k.Addr))
}

// unreadLine warns of a line of known_hosts that counts for nothing.
func unreadLine(path string, l executor.UnreadLine) string {
	return fmt.Sprintf("%s: %s, so alsbot ignores that line: correct or remove it", path, l)
}

func knownName(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || port == "22" {
		return host
	}
	return "[" + host + "]:" + port
}

// trustTargets returns the core, and then the nodes with an address in the config.
func trustTargets(cl config.Cluster) ([]executor.Target, error) {
	core, err := jobs.Target(cl, nil, als.Core)
	if err != nil {
		return nil, err
	}
	targets := []executor.Target{core}
	for ip := range cl.Addresses {
		t, err := jobs.Target(cl, nil, ip)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(targets, func(o executor.Target) bool { return o.Addr == t.Addr }) {
			targets = append(targets, t)
		}
	}
	slices.SortStableFunc(targets[1:], func(a, b executor.Target) int { return strings.Compare(a.Name, b.Name) })
	return targets, nil
}

// others returns the nodes that the core names and the config doesn't.
func others(ctx context.Context, exec *executor.Executor, cfg *config.Config, cl config.Cluster, known []executor.Target) ([]executor.Target, error) {
	seen, err := survey(ctx, exec, cfg, cl)
	if err != nil {
		return nil, err
	}
	var more []executor.Target
	for _, n := range seen.nodes {
		t, err := jobs.Target(cl, seen.nodes, n.IP)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(known, func(o executor.Target) bool { return o.Addr == t.Addr }) {
			more = append(more, t)
		}
	}
	return more, nil
}

func appendLines(path string, lines []string) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644) //nolint:gosec // public keys
	if err != nil {
		return fmt.Errorf("writing known_hosts: %w", err)
	}
	_, err = f.WriteString(lastLineEnd(path) + strings.Join(lines, "\n") + "\n")
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("writing %s: %w", path, err)
	}
	return nil
}

// lastLineEnd returns what ends the last line of a file, if it has no newline.
func lastLineEnd(path string) string {
	text, err := os.ReadFile(path)
	if err != nil || len(text) == 0 || text[len(text)-1] == '\n' {
		return ""
	}
	return "\n"
}

// ClusterNamed returns a cluster of the config by its name. It accepts the
// form that people type in Slack, with an @ in front.
func ClusterNamed(cfg *config.Config, name string) (config.Cluster, error) {
	cl, ok := cfg.Cluster(strings.TrimPrefix(name, "@"))
	if ok {
		return cl, nil
	}
	var names []string
	for _, c := range cfg.Clusters {
		names = append(names, c.Name)
	}
	return cl, fmt.Errorf("there is no cluster %q in the config; it has: %s", name, strings.Join(names, ", "))
}
