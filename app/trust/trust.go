// Package trust shows the SSH host keys of a cluster, and adds those that a person accepted to known_hosts.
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
func (a Addition) Entry(by runs.Principal) auditlog.Entry {
	detail := fmt.Sprintf("into %s: %s", a.File, strings.Join(a.Keys, ", "))
	entry := auditlog.Entry{By: by, Action: "trusted", Cluster: a.Cluster, Detail: detail}
	if a.Failed != "" {
		entry.Action = "not trusted"
		entry.Detail = a.Failed + ": " + entry.Detail
	}
	return entry
}

// Cluster calls onKey with each host key that a cluster's bastions and nodes offer, and prints what to do next. With add, it writes
// the unknown keys to known_hosts, after audit has recorded them in the audit log. If a key changed or is revoked, it writes
// nothing. A host that can't be asked is an error too, but the keys of the other hosts are written.
//
// It logs in only to hosts that were trusted before the call. A call with add therefore accepts only the hosts that the same call
// without add would have shown.
func Cluster(ctx context.Context, cl config.Cluster, add bool, audit func(Addition) error, onKey func(executor.HostKeyOf),
	out io.Writer) error {
	for _, line := range executor.UnreadLines(cl.KnownHosts) {
		_, _ = fmt.Fprintf(out, "%s\n", IgnoredLine(cl.KnownHosts, line))
	}

	s := &keySurvey{exec: executor.New(slog.New(slog.DiscardHandler)), onKey: onKey, nextHosts: "the nodes that the core names"}
	defer s.exec.Close() //nolint:errcheck // The process ends here.

	surveyErr := s.askCluster(ctx, cl)
	if surveyErr != nil {
		hasKeysToAdd := len(s.lines) > 0 && !s.hasBadKey
		if !hasKeysToAdd || ctx.Err() != nil {
			return surveyErr
		}
		s.nextHosts = "the remaining hosts, when they answer"
	}

	// The hosts that answered are handled, even if others didn't.
	return errors.Join(surveyErr, s.finish(cl, add, audit, out))
}

// finish ends `alsbot trust` by printing what to do next. s.lines contains a known_hosts line for each unknown host key that was found.
// With add, it first records those keys through audit, and writes them to known_hosts.
func (s *keySurvey) finish(cl config.Cluster, add bool, audit func(Addition) error, out io.Writer) error {
	if len(s.lines) == 0 {
		_, err := fmt.Fprintf(out, "\nEvery key of @%s is trusted. To check everything else, run `alsbot check --connect`.\n", cl.Name)
		return err
	}
	if !add {
		_, err := fmt.Fprintf(out, "\nCompare the fingerprints with the hosts' consoles "+
			"(cat /etc/ssh/ssh_host_*_key.pub | ssh-keygen -lf -), then run `alsbot trust %s --yes`.\n", cl.Name)
		return err
	}

	if err := addKeys(Addition{Cluster: cl.Name, File: cl.KnownHosts, Keys: s.names}, s.lines, audit); err != nil {
		return err
	}
	_, err := fmt.Fprintf(out, "\nAdded to %s: %s. Run `alsbot trust %s` again to see %s.\n",
		cl.KnownHosts, prose.Count(len(s.lines), "key"), cl.Name, s.nextHosts)
	return err
}

// keySurvey collects the unknown host keys of a cluster.
type keySurvey struct {
	exec         *executor.Executor
	onKey        func(executor.HostKeyOf)
	lines, names []string // Each unknown key has a line for known_hosts and a name for the audit log.
	nextHosts    string   // nextHosts says what another call will show, once the unknown keys are trusted.
	hasBadKey    bool     // hasBadKey is true if a host has a changed or a revoked key.
}

// askCluster asks a cluster's bastions for their SSH host keys, in their order, and then the nodes. It stops at a bastion that isn't
// trusted, because going on would need a login there. It sets s.nextHosts, which completes "Run `alsbot trust` again to see …".
func (s *keySurvey) askCluster(ctx context.Context, cl config.Cluster) error {
	targets, err := configuredNodes(cl)
	if err != nil {
		return err
	}

	bastions, err := targets[0].Bastions()
	if err != nil {
		return err
	}

	for _, bastion := range bastions {
		isTrusted, err := s.askHost(ctx, bastion)
		if err != nil || !isTrusted {
			s.nextHosts = "the hosts behind the " + bastion.Name
			return err
		}
	}

	if cl.IsHosts() {
		s.nextHosts = "that all its keys are trusted"
		return s.askHosts(ctx, targets)
	}

	return s.askALS(ctx, cl, targets)
}

// askALS asks the nodes of an ALS cluster for their SSH host keys. It begins with the configured targets, of which the first is the core,
// the main node. Then it asks the nodes that only the core knows. Each node gets its try, and the error lists all failures.
func (s *keySurvey) askALS(ctx context.Context, cl config.Cluster, configured []executor.Target) error {
	_, coreErr := s.askHost(ctx, configured[0])
	// A bastion has refused the login, and further tries could lock alsbot out.
	if isDenied(coreErr) {
		return coreErr
	}
	configuredErr := s.askHosts(ctx, configured[1:])

	// Listing the other nodes needs a login at the core, so it waits until all keys so far are trusted. s.lines has the unknown ones.
	if coreErr != nil || s.hasBadKey || len(s.lines) > 0 {
		return errors.Join(coreErr, configuredErr)
	}

	others, err := otherNodes(ctx, s.exec, cl, configured)
	if err != nil {
		return errors.Join(configuredErr, err)
	}
	return errors.Join(configuredErr, s.askHosts(ctx, others))
}

// isDenied reports whether an error is a refused SSH login.
func isDenied(err error) bool {
	refused, ok := errors.AsType[*executor.Error](err)
	return ok && refused.Kind == executor.Denied
}

// askHosts asks every host for its key, and returns all failures. It stops if a bastion refuses the login: more failed logins could lock
// alsbot out.
func (s *keySurvey) askHosts(ctx context.Context, targets []executor.Target) error {
	var errs []error
	for _, t := range targets {
		_, err := s.askHost(ctx, t)
		errs = append(errs, err)
		if isDenied(err) {
			break
		}
	}
	return errors.Join(errs...)
}

// askHost asks a host for one key, and reports whether that key is trusted. It collects an unknown key. A changed key is an error.
func (s *keySurvey) askHost(ctx context.Context, t executor.Target) (isTrusted bool, err error) {
	keys, err := s.exec.HostKeys(ctx, t, executor.OneKey)
	if isAboutHostKey(err) {
		s.hasBadKey = true
	}

	// Keys that came with an error are shown too.
	for _, key := range keys {
		s.onKey(key)
		switch key.Status {
		case executor.Changed:
			s.hasBadKey = true
			err = errors.Join(err, changedKey(key, t.KnownHosts))
		case executor.Unknown:
			s.lines = append(s.lines, key.Line)
			s.names = append(s.names, fmt.Sprintf("%s %s %s", key.Addr, key.Type, key.Fingerprint))
		case executor.Trusted:
			isTrusted = true
		}
	}

	return isTrusted, err
}

// isAboutHostKey reports whether an error of HostKeys is about a key, and not about reaching the host.
func isAboutHostKey(err error) bool {
	if err == nil {
		return false
	}
	// A failed lookup in known_hosts, such as that of a revoked key, is no executor.Error.
	failure, isSSH := errors.AsType[*executor.Error](err)
	return !isSSH || failure.Kind == executor.HostKey
}

// addKeys writes lines to known_hosts, after audit has recorded the addition in the audit log. If the write fails, it records that too.
func addKeys(addition Addition, lines []string, audit func(Addition) error) error {
	if err := audit(addition); err != nil {
		return fmt.Errorf("no key was added, because the audit log can't be written: %w", err)
	}
	if err := appendLines(addition.File, lines); err != nil {
		addition.Failed = err.Error()
		return errors.Join(err, audit(addition))
	}
	return nil
}

// changedKey returns the error for a key that differs from the one in the known_hosts file, with the fix for a rebuilt node.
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

// configuredNodes returns the targets that the config names. For ALS, those are the core, and then the nodes with an address in the config,
// sorted by name. Plain hosts are all in the config.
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
		if !containsAddress(targets, t.Addr) {
			targets = append(targets, t)
		}
	}

	slices.SortStableFunc(targets[1:], func(a, b executor.Target) int { return strings.Compare(a.Name, b.Name) })
	return targets, nil
}

// containsAddress reports whether one of the targets has the given address.
func containsAddress(targets []executor.Target, addr string) bool {
	return slices.ContainsFunc(targets, func(t executor.Target) bool { return t.Addr == addr })
}

// configuredHosts returns the target of each plain host of a cluster. The error lists every host that has none.
func configuredHosts(cl config.Cluster) ([]executor.Target, error) {
	var targets []executor.Target
	var errs []error
	for _, name := range cl.HostNames() {
		t, err := reach.Target(cl, nil, name)
		targets = append(targets, t)
		errs = append(errs, err)
	}
	return targets, errors.Join(errs...)
}

// otherNodes asks the core of an ALS cluster for its nodes, and returns those that aren't among the known targets.
func otherNodes(ctx context.Context, exec *executor.Executor, cl config.Cluster, known []executor.Target) ([]executor.Target, error) {
	survey, err := directread.Reader{Exec: exec, Cluster: cl}.Survey(ctx)
	if err != nil {
		return nil, err
	}

	var others []executor.Target
	for _, n := range survey.Cluster.Nodes {
		t, err := reach.Target(cl, survey.Cluster.Nodes, n.IP)
		if err != nil {
			return nil, err
		}
		if !containsAddress(known, t.Addr) {
			others = append(others, t)
		}
	}

	return others, nil
}

// appendLines appends lines to a known_hosts file, and syncs it. It creates the file if it is missing.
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
