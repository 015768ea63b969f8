package setup

import (
	"context"
	"os"
	"strings"
	"time"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
)

// This file asks the questions of the first call. Each answer is tested at once, so that a wrong answer doesn't lose the others.

// ask completes the options from the remaining flags and from the person's answers. Each step decides for itself whether it has to ask.
func (s *Setup) ask(ctx context.Context) error {
	steps := []func(context.Context) error{
		s.chooseEncryption, s.applyMailFlags, s.applyCopiesFlag, s.plan, s.askStaging, s.askIgnore, s.askMerge, s.askCopies, s.askRestic,
		s.askPatch, s.applyAllFlag, s.offerAll, s.applyStackUpdatesFlag, s.askStackUpdates, s.askSlack, s.askMail,
		s.examinePresentCopyDir,
	}
	for _, step := range steps {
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
	if name == "" || name == "Etc/UTC" {
		return "UTC"
	}
	if _, err := time.LoadLocation(name); err != nil {
		return "UTC"
	}
	return name
}

// askStaging asks which hosts are staging, where updates are tried first. It only asks if there is no config yet and no --staging, and if
// there are two or more plain hosts. Those are ordinary servers, as opposed to the core node of an ALS cluster.
func (s *Setup) askStaging(ctx context.Context) error {
	if !s.isFirst() || len(s.Staging) > 0 {
		return nil
	}

	plainHosts := 0
	for _, server := range s.options.Servers {
		if !server.IsCore {
			plainHosts++
		}
	}
	if plainHosts < 2 {
		return nil
	}

	q := dialog.Question{About: "Staging hosts get no backups. If you choose a time to patch, they try the updates every night.",
		Prompt: "Which hosts are staging?", Default: none}
	return s.Ask(ctx, q, func(answer string) error {
		names, err := parseHosts(splitAnswer(answer))
		if err != nil || len(names.Adds) == 0 {
			return err
		}
		return s.tryOptions(ctx, func(o *change.Options) { o.Staging = names })
	})
}

// askIgnore lists the data that setup found, and asks what needs no backup. Only the first call asks, and only without --ignore.
func (s *Setup) askIgnore(ctx context.Context) error {
	if !s.isFirst() || len(s.Ignore) > 0 || len(s.preview.Proposed) == 0 {
		return nil
	}

	q := dialog.Question{Prompt: "Which paths or databases need no backup?", Default: none,
		About: "Each night, alsbot takes a full backup of /etc and of this data:\n- " + strings.Join(s.preview.Proposed, "\n- ")}
	return s.Ask(ctx, q, func(answer string) error {
		return s.tryOptions(ctx, func(o *change.Options) { o.Ignore = parseNames(splitAnswer(answer)) })
	})
}

// askMerge offers to back up a whole directory or Compose stack, such as /var/www, where the config lists single sites or volumes.
// A site that is added later then gets a backup too. It asks nothing if backup.sources has no such single entries.
func (s *Setup) askMerge(ctx context.Context) error {
	if len(s.preview.Mergeable) == 0 {
		return nil
	}

	isYes, err := s.Confirm(ctx, dialog.Question{Prompt: "Merge them? (yes or no)", Default: "yes",
		About: "These sources name single things, so a new site has no backup, and a deleted one fails the night:\n- " +
			strings.Join(s.preview.Mergeable, "\n- ") + "\nalsbot can take /var/www, /srv and the stacks whole instead. The older backups stay."})
	if err != nil || !isYes {
		return err
	}
	return s.tryOptions(ctx, func(o *change.Options) { o.Merges = true })
}
