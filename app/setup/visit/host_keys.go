package visit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/skeema/knownhosts"

	"alsbot/executor"
	"alsbot/internal/text/shell"
)

// copyKnownHosts copies the person's known_hosts into the scratch directory, and returns the copy's path. The keys that are accepted during
// the visit go into the copy, so that the person's file doesn't change.
func (v *Visit) copyKnownHosts(knownHosts string) (string, error) {
	text, err := os.ReadFile(knownHosts)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}

	file, err := os.CreateTemp(v.Scratch, "known_hosts-")
	if err != nil {
		return "", err
	}

	_, err = file.Write(text)
	return file.Name(), errors.Join(err, file.Close())
}

// trustHostKeys collects the host keys of some targets of one cluster in v.Keys. It has v.Accept decide about the hosts of which neither
// the person nor the service knows a key.
//
// A firewall may allow only five connections in 30 s, and the later steps of setup need some of them. So a known host gets only the
// connection of the visit's login, and an unknown host gets one more.
func (v *Visit) trustHostKeys(ctx context.Context, targets []executor.Target) error {
	isKnown := make([]bool, len(targets))
	for i, t := range targets {
		isKnown[i] = len(executor.OwnKeys(t)) > 0
	}

	// If the person's ssh doesn't know a host, the keys that the service accepted earlier count.
	for i, t := range targets {
		if !isKnown[i] {
			if err := appendLines(t.KnownHosts, v.acceptedFor(t)); err != nil {
				return err
			}
		}
	}

	chosen := make([][]executor.HostKeyOf, len(targets))
	err := eachTarget(targets, func(i int, t executor.Target) error {
		offered, err := v.exec.HostKeys(ctx, t, executor.BeforeLogin)
		if err != nil {
			return err
		}
		chosen[i], err = v.chooseKeys(offered, isKnown[i])
		return err
	})
	if err != nil {
		return err
	}

	keys := slices.Concat(chosen...)
	if len(keys) == 0 {
		return nil
	}
	return v.acceptKeys(keys, targets[0].KnownHosts)
}

// acceptKeys has v.Accept decide about those keys that aren't trusted yet. If it agrees, all keys are added to v.Keys, to v.Accepted, and
// to the file knownHosts.
func (v *Visit) acceptKeys(keys []executor.HostKeyOf, knownHosts string) error {
	var unknown []executor.HostKeyOf
	var lines []string
	for _, key := range keys {
		if !v.isTrusted(key) {
			unknown = append(unknown, key)
		}
		lines = append(lines, key.Line)
	}

	if len(unknown) > 0 {
		if err := v.Accept(unknown); err != nil {
			return err
		}
	}

	v.Keys = append(v.Keys, keys...)
	v.Accepted = append(v.Accepted, lines...)
	return appendLines(knownHosts, lines)
}

// acceptedFor returns the lines of v.Accepted that are for a target's address alone, without hashing or a marker.
func (v *Visit) acceptedFor(t executor.Target) (lines []string) {
	prefix := knownhosts.Normalize(t.Addr) + " "
	for _, line := range v.Accepted {
		if strings.HasPrefix(line, prefix) {
			lines = append(lines, line)
		}
	}
	return lines
}

// appendLines appends lines to an existing file. It begins with a line break, because the file's last line may lack one.
func appendLines(path string, lines []string) error {
	if len(lines) == 0 {
		return nil
	}

	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}

	_, err = file.WriteString("\n" + strings.Join(lines, "\n"))
	return errors.Join(err, file.Close())
}

// isTrusted reports whether the person's known_hosts has a key, or else has none for that host while the key was accepted earlier.
func (v *Visit) isTrusted(key executor.HostKeyOf) bool {
	wasAccepted := key.Status == executor.Unknown && slices.Contains(v.Accepted, key.Line)
	return key.Status == executor.Trusted || wasAccepted
}

// chooseKeys returns the trusted keys among those that a host offers, or else one key to ask about. isKnown says whether the person's ssh
// knows a key for the host. Then it is an error if no offered key is trusted.
func (v *Visit) chooseKeys(offered []executor.HostKeyOf, isKnown bool) ([]executor.HostKeyOf, error) {
	var trusted []executor.HostKeyOf
	for _, key := range offered {
		if v.isTrusted(key) {
			trusted = append(trusted, key)
		}
	}
	if len(trusted) > 0 {
		return trusted, nil
	}

	if isKnown {
		return nil, fmt.Errorf("its host key isn't the one that your ssh knows: find out why. If the host was rebuilt, run `ssh-keygen -R %s`",
			shell.Quote(knownhosts.Normalize(offered[0].Addr)))
	}
	return offered[:1], nil
}
