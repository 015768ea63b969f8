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

// trustHostKeys collects the SSH host keys of some targets of one cluster in v.Keys, for the service's known_hosts. If neither the person's
// ssh nor the service knows a key of a host, v.Accept asks the person about it.
//
// A firewall may allow only five connections in 30 s, and the later steps of setup need some of them. So a known host gets only the
// connection with which setup logs in anyway, and an unknown host gets one more.
func (v *Visit) trustHostKeys(ctx context.Context, targets []executor.Target) error {
	isKnown := make([]bool, len(targets))
	for i, t := range targets {
		isKnown[i] = len(executor.OwnKeys(t)) > 0
	}

	// If the person's ssh doesn't know a host, the keys that the service accepted earlier count.
	for i, t := range targets {
		if !isKnown[i] {
			if err := appendLines(t.KnownHosts, v.acceptedLinesOfHost(t)); err != nil {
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

// acceptKeys has v.Accept ask the person about those SSH host keys that aren't trusted yet. If the person agrees, all keys are added to the
// file knownHosts, to v.Keys for the service's known_hosts, and to v.Accepted, so that nobody is asked twice.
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

// acceptedLinesOfHost returns the known_hosts lines that the service or the person has already accepted for a target. It only finds lines
// that begin with that address alone, without hashing or a marker such as @revoked.
func (v *Visit) acceptedLinesOfHost(t executor.Target) (lines []string) {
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
