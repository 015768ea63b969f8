package setup

import (
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
)

// This file asks the questions of the first call. Each answer is tried at once, so a wrong one loses no other.

func (s *Setup) ask(ctx context.Context) error {
	for _, step := range []func(context.Context) error{s.chooseEncryption, s.takeMail, s.takeCopies, s.plan, s.askStaging, s.askIgnore,
		s.askMerge, s.askCopies, s.askRestic, s.askPatch, s.takeAll, s.offerAll, s.askSlack, s.askMail, s.examinePresent} {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// ownZone returns the time zone of this machine.
func ownZone() string {
	link, _ := os.Readlink("/etc/localtime") // Without the link, systemd takes UTC too.
	_, name, _ := strings.Cut(link, "zoneinfo/")
	if _, err := time.LoadLocation(name); err != nil || name == "" || name == "Etc/UTC" {
		return "UTC"
	}
	return name
}

func (s *Setup) askStaging(ctx context.Context) error {
	plain := slices.DeleteFunc(slices.Clone(s.options.Servers), func(h change.Server) bool { return h.IsCore })
	if !s.isFirst() || len(s.Staging) > 0 || len(plain) < 2 {
		return nil
	}

	q := dialog.Question{About: "Staging hosts get no backups. If you choose a time to patch, they try the updates every night.",
		Prompt: "Which hosts are staging?", Default: none}
	return s.Ask(ctx, q, func(answer string) error {
		names, err := hostsOf(words(answer))
		if err != nil || len(names.Adds) == 0 {
			return err
		}
		return s.try(ctx, func(w *change.Options) { w.Staging = names })
	})
}

func (s *Setup) askIgnore(ctx context.Context) error {
	if !s.isFirst() || len(s.Ignore) > 0 || len(s.preview.Proposed) == 0 {
		return nil
	}
	q := dialog.Question{Prompt: "Which paths or databases need no backup?", Default: none,
		About: "Each night, alsbot takes a full backup of /etc and of this data:\n- " + strings.Join(s.preview.Proposed, "\n- ")}
	return s.Ask(ctx, q, func(answer string) error {
		return s.try(ctx, func(w *change.Options) { w.Ignore = namesOf(words(answer)) })
	})
}

func (s *Setup) askMerge(ctx context.Context) error {
	if len(s.preview.Mergeable) == 0 {
		return nil
	}
	isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Merge them? (yes or no)", Default: "yes",
		About: "These sources name single things, so a new site has no backup, and a deleted one fails the night:\n- " +
			strings.Join(s.preview.Mergeable, "\n- ") + "\nalsbot can take /var/www, /srv and the stacks whole instead. The older backups stay."})
	if !isYes || err != nil {
		return err
	}
	return s.try(ctx, func(w *change.Options) { w.Merges = true })
}
