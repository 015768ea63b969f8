// Package trust shows the SSH host keys of a cluster, and adds those that a person has accepted to known_hosts.
package trust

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

	"alsbot/app/directread"
	"alsbot/executor"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/runs"
	"alsbot/internal/runs/auditlog"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
	"alsbot/jobs/reach"
)

// Addition describes host keys that a person adds to known_hosts.
type Addition struct {
	Cluster string
	File    string
	Keys    []string // Each key is its address, type and fingerprint.
	Failed  string   // Failed is the error if the file could not be written.
}

// Entry returns the audit entry for the keys.
func (t Addition) Entry(by runs.Principal) auditlog.Entry {
	en := auditlog.Entry{By: by, Action: "trusted", Cluster: t.Cluster, Detail: fmt.Sprintf("into %s: %s", t.File, strings.Join(t.Keys, ", "))}
	if t.Failed != "" {
		en.Action = "not trusted"
		en.Detail = t.Failed + ": " + en.Detail
	}
	return en
}

// Cluster calls each with the host keys that a cluster's bastions and nodes offer, and prints what to do next. With add, it writes
// the unknown keys to known_hosts, after note has recorded them in the audit log. If a key has changed or is revoked, it writes
// nothing. A host that can't be asked is an error too, but the keys of the other hosts are written.
//
// It logs in only to hosts that were trusted before the call. A call with add therefore accepts only the hosts that the same call
// without add would have shown.
func Cluster(ctx context.Context, cl config.Cluster, add bool, note func(Addition) error, each func(executor.HostKeyOf),
	out io.Writer) (err error) {
	for _, l := range executor.UnreadLines(cl.KnownHosts) {
		_, _ = fmt.Fprintf(out, "%s\n", IgnoredLine(cl.KnownHosts, l))
	}

	s := &keySurvey{exec: executor.New(slog.New(slog.DiscardHandler)), each: each, next: "the nodes that the core names"}
	defer s.exec.Close() //nolint:errcheck // the process ends here

	failure := s.cluster(ctx, cl)
	if failure != nil {
		if s.hasBadKey || len(s.lines) == 0 || ctx.Err() != nil {
			return failure
		}
		s.next = "the remaining hosts, when they answer"
	}

	switch {
	case len(s.lines) == 0:
		_, err = fmt.Fprintf(out, "\nEvery key of @%s is trusted. To check everything else, run `alsbot check --connect`.\n", cl.Name)
	case !add:
		_, err = fmt.Fprintf(out, "\nCompare the fingerprints with the hosts' consoles "+
			"(cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -), then run `alsbot trust %s --yes`.\n", cl.Name)
	default:
		if err = addKeys(Addition{Cluster: cl.Name, File: cl.KnownHosts, Keys: s.names}, s.lines, note); err == nil {
			_, err = fmt.Fprintf(out, "\nAdded to %s: %s. Run `alsbot trust %s` again to see %s.\n", cl.KnownHosts, prose.Count(len(s.lines), "key"),
				cl.Name, s.next)
		}
	}

	return errors.Join(failure, err)
}

// keySurvey collects the unknown host keys of a cluster.
type keySurvey struct {
	exec         *executor.Executor
	each         func(executor.HostKeyOf)
	lines, names []string // Each unknown key has a line for known_hosts and a name for the audit log.
	next         string   // next describes the hosts that can be asked once the unknown keys are trusted.
	hasBadKey    bool     // hasBadKey is true if a host has a changed or a revoked key.
}

// cluster asks the bastions in their order, then the nodes, as far as trusted hosts lead.
func (s *keySurvey) cluster(ctx context.Context, cl config.Cluster) error {
	targets, err := configuredNodes(cl)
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

	if cl.IsHosts() {
		s.next = "that all its keys are trusted"
		return s.hosts(ctx, targets)
	}

	_, atCore := s.host(ctx, targets[0])
	if isDenied(atCore) {
		return atCore
	}

	failure := errors.Join(atCore, s.hosts(ctx, targets[1:]))
	if atCore != nil || s.hasBadKey || len(s.lines) > 0 {
		return failure
	}

	// Only a trusted core can name the other nodes.
	more, err := otherNodes(ctx, s.exec, cl, targets)
	return errors.Join(failure, err, s.hosts(ctx, more))
}

func isDenied(err error) bool {
	refused, ok := errors.AsType[*executor.Error](err)
	return ok && refused.Kind == executor.Denied
}

// hosts asks every host. It stops at a bastion's refusal: more failed logins could lock alsbot out.
func (s *keySurvey) hosts(ctx context.Context, targets []executor.Target) (bad error) {
	for _, t := range targets {
		_, err := s.host(ctx, t)
		bad = errors.Join(bad, err)
		if isDenied(err) {
			break
		}
	}
	return bad
}

// host asks a host for one key, and reports whether that is trusted.
func (s *keySurvey) host(ctx context.Context, t executor.Target) (trusted bool, bad error) {
	keys, bad := s.exec.HostKeys(ctx, t, executor.OneKey)
	// A failed lookup in known_hosts, such as that of a revoked key, is no executor.Error.
	if failure, ok := errors.AsType[*executor.Error](bad); bad != nil && (!ok || failure.Kind == executor.HostKey) {
		s.hasBadKey = true
	}

	for _, k := range keys {
		s.each(k)
		switch k.Standing {
		case executor.Changed:
			s.hasBadKey = true
			bad = errors.Join(bad, changedKey(k, t.KnownHosts))
		case executor.Unknown:
			s.lines = append(s.lines, k.Line)
			s.names = append(s.names, fmt.Sprintf("%s %s %s", k.Addr, k.Type, k.Fingerprint))
		case executor.Trusted:
			trusted = true
		}
	}

	return trusted, bad
}

// addKeys writes lines to known_hosts, after note has recorded them in the audit log.
func addKeys(trusted Addition, lines []string, note func(Addition) error) error {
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
		"run `ssh-keygen -f %s -R %s && chmod 644 %[3]s` as the owner of that directory. Then run this again",
		k.Type, k.Addr, shell.Names(file), shell.Names(knownName(k.Addr)))
}

// IgnoredLine returns the warning for a line of known_hosts that alsbot can't parse.
func IgnoredLine(path string, l executor.UnreadLine) string {
	return fmt.Sprintf("%s: %s, so alsbot ignores that line: correct or remove it", path, l)
}

// knownName returns an address in the form that known_hosts uses: "host", or "[host]:port" unless the port is 22.
func knownName(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if err != nil || port == "22" {
		return host
	}
	return "[" + host + "]:" + port
}

// configuredNodes returns the core, and then the nodes with an address in the config. Plain hosts are all in the config.
func configuredNodes(cl config.Cluster) ([]executor.Target, error) {
	if cl.IsHosts() {
		return configuredHosts(cl)
	}

	core, err := reach.Target(cl, nil, model.Core)
	if err != nil {
		return nil, err
	}

	targets := []executor.Target{core}
	for ip := range cl.Addresses {
		t, err := reach.Target(cl, nil, ip)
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

func configuredHosts(cl config.Cluster) (targets []executor.Target, err error) {
	for _, name := range cl.HostNames() {
		t, bad := reach.Target(cl, nil, name)
		targets = append(targets, t)
		err = errors.Join(err, bad)
	}
	return targets, err
}

// otherNodes returns the nodes that the core names and the config doesn't.
func otherNodes(ctx context.Context, exec *executor.Executor, cl config.Cluster, known []executor.Target) ([]executor.Target, error) {
	seen, err := directread.Reader{Exec: exec, Cluster: cl}.Survey(ctx)
	if err != nil {
		return nil, err
	}

	var more []executor.Target
	for _, n := range seen.Cluster.Nodes {
		t, err := reach.Target(cl, seen.Cluster.Nodes, n.IP)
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

// lastLineEnd returns a newline if the last line of a file lacks one, and otherwise "".
func lastLineEnd(path string) string {
	text, err := os.ReadFile(path)
	if err != nil || len(text) == 0 || text[len(text)-1] == '\n' {
		return ""
	}
	return "\n"
}
