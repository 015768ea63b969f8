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

// copyOf returns a copy of the person's known_hosts, which takes the keys that are accepted during the visit.
func (v *Visit) copyOf(knownHosts string) (string, error) {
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

// trust collects the host keys of some targets of one cluster. It asks about the hosts of which no key is known.
//
// A firewall may allow only five connections in 30 s, and the later steps of setup need some of them. So a known host gets only the
// connection of the visit's login, and an unknown host gets one more.
func (v *Visit) trust(ctx context.Context, targets []executor.Target) error {
	isKnown := make([]bool, len(targets))
	for i, t := range targets {
		isKnown[i] = len(executor.OwnKeys(t)) > 0
	}

	for i, t := range targets {
		if !isKnown[i] {
			if err := appendLines(t.KnownHosts, v.acceptedFor(t)); err != nil {
				return err
			}
		}
	}

	chosen := make([][]executor.HostKeyOf, len(targets))
	err := each(targets, func(i int, t executor.Target) error {
		offered, err := v.exec.HostKeys(ctx, t, executor.BeforeLogin)
		if err == nil {
			chosen[i], err = v.choose(offered, isKnown[i])
		}
		return err
	})

	keys := slices.Concat(chosen...)
	if err != nil || len(keys) == 0 {
		return err
	}

	if unknown := slices.DeleteFunc(slices.Clone(keys), v.isTrusted); len(unknown) > 0 {
		if err := v.Accept(unknown); err != nil {
			return err
		}
	}

	v.Keys = append(v.Keys, keys...)
	var lines []string
	for _, k := range keys {
		lines = append(lines, k.Line)
	}

	v.Accepted = append(v.Accepted, lines...)
	return appendLines(targets[0].KnownHosts, lines)
}

// acceptedFor returns the lines of Accepted that have a plain key of a target.
func (v *Visit) acceptedFor(t executor.Target) []string {
	prefix := knownhosts.Normalize(t.Addr) + " "
	return slices.DeleteFunc(slices.Clone(v.Accepted), func(line string) bool { return !strings.HasPrefix(line, prefix) })
}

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

func (v *Visit) isTrusted(k executor.HostKeyOf) bool {
	return k.Standing == executor.Trusted || k.Standing == executor.Unknown && slices.Contains(v.Accepted, k.Line)
}

// choose returns those keys of one host that are trusted, or else one key to ask about.
func (v *Visit) choose(offered []executor.HostKeyOf, isKnown bool) ([]executor.HostKeyOf, error) {
	if trusted := slices.DeleteFunc(slices.Clone(offered), func(k executor.HostKeyOf) bool { return !v.isTrusted(k) }); len(trusted) > 0 {
		return trusted, nil
	}
	if isKnown {
		return nil, fmt.Errorf("its host key isn't the one that your ssh knows: find out why. If the host was rebuilt, run `ssh-keygen -R %s`",
			shell.Quote(knownhosts.Normalize(offered[0].Addr)))
	}
	return offered[:1], nil
}
