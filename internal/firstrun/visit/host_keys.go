package visit

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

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
func (v *Visit) trust(ctx context.Context, targets []executor.Target) error {
	chosen := make([][]executor.HostKeyOf, len(targets))
	err := each(targets, func(i int, t executor.Target) error {
		offered, err := v.exec.HostKeys(ctx, t)
		if err == nil {
			chosen[i], err = v.choose(offered, len(executor.OwnKeys(t)) > 0)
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
	file, err := os.OpenFile(targets[0].KnownHosts, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	for _, k := range keys {
		v.Accepted = append(v.Accepted, k.Line)
		_, unwritten := file.WriteString("\n" + k.Line)
		err = errors.Join(err, unwritten)
	}
	return errors.Join(err, file.Close())
}

func (v *Visit) isTrusted(k executor.HostKeyOf) bool {
	return k.Standing == executor.Trusted || k.Standing == executor.Unknown && slices.Contains(v.Accepted, k.Line)
}

// choose returns those keys of one host that are trusted, or else one key to ask about. A trusted key doesn't vouch for the others,
// because each comes from a connection of its own.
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
