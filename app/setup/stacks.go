package setup

import (
	"context"
	"slices"

	"alsbot/app/setup/change"
	"alsbot/app/setup/dialog"
	"alsbot/internal/text/prose"
)

// This file asks when alsbot updates the images of Compose stacks, and describes the schedules for them.

const (
	updateStacksFlag    = "update-stacks"
	stackUpdatesCommand = "alsbot setup --update-stacks 'Tue 03:00'"
)

// mayTestStacks reports whether setup has to find out if a host of staging has stacks. The config doesn't show that, because staging
// has no sources.
func (s *Setup) mayTestStacks(h change.Host) bool {
	before := s.present()
	teamHasStacks := slices.ContainsFunc(before.Hosts, func(h change.Host) bool { return h.BacksUpStacks })
	if slices.Contains(s.options.Staging.Adds, h.Name) {
		return teamHasStacks
	}

	isUnknown := h.IsStaging && !slices.Contains(before.ImageChecks, h.Cluster)
	getsUpdates := s.UpdateStacks != "" && !isNone(s.UpdateStacks)
	getsCheck := s.options.IsBare && teamHasStacks
	return isUnknown && (getsUpdates || getsCheck)
}

// applyStackUpdatesFlag puts --update-stacks into the options. It runs late, so that it applies to the hosts as the answers divide them.
func (s *Setup) applyStackUpdatesFlag(ctx context.Context) error {
	if s.UpdateStacks == "" {
		return nil
	}

	cron, _ := parseCron(s.UpdateStacks) // checkFlags has refused a wrong time.
	return flagError(updateStacksFlag, s.tryOptions(ctx, func(o *change.Options) { o.UpdateStacks = &cron }))
}

// askStackUpdates asks when alsbot updates stacks. Only the first call asks, and only if production has stacks and there is no flag.
func (s *Setup) askStackUpdates(ctx context.Context) error {
	if !s.isFirst() || s.UpdateStacks != "" || len(s.clustersWithoutStackUpdates()) == 0 {
		return nil
	}

	q := dialog.Question{Prompt: "When should alsbot update the stacks?", Default: "never",
		About: "alsbot looks for new images of your Compose stacks every day. It can also install them each week, after a backup of each " +
			"stack. That restarts their services, and a tag such as latest may bring a new major version. " +
			"Name a cron line or a time such as Tue 03:00, on another day than the patch."}

	return s.Ask(ctx, q, func(answer string) error {
		cron, err := parseCron(answer)
		if err != nil || cron == "" {
			return err
		}

		if err := s.confirmDays(ctx, cron, describeDates); err != nil {
			return err
		}
		return s.tryOptions(ctx, func(o *change.Options) { o.UpdateStacks = &cron })
	})
}

// describeDates names the next three times of a schedule.
func describeDates(schedule change.Patch) string {
	text, _ := nextTimes(schedule)
	return text
}

// clustersWithoutStackUpdates returns the clusters of the new config, each as @NAME, whose stacks get backups and no updates.
func (s *Setup) clustersWithoutStackUpdates() (clusters []string) {
	after := s.preview.Config
	for _, h := range after.Hosts {
		isUpdated := slices.ContainsFunc(after.StackUpdates, func(update change.Patch) bool { return update.Cluster == h.Cluster })
		if h.BacksUpStacks && !isUpdated {
			clusters = append(clusters, "@"+h.Cluster)
		}
	}
	return prose.Unique(clusters)
}

// describeStackSchedules returns the sentences of setup's plan about the images of stacks. It leaves out what the present config does.
func (s *Setup) describeStackSchedules() (lines []string) {
	before, after := s.present(), s.preview.Config

	var checked []string
	for _, cluster := range after.ImageChecks {
		if !slices.Contains(before.ImageChecks, cluster) {
			checked = append(checked, "@"+cluster)
		}
	}
	if len(checked) > 0 {
		lines = append(lines, "alsbot asks the registries every day for new images of the stacks of "+prose.Series(checked)+".")
	}

	isChanged := len(checked) > 0 || len(before.StackUpdates) > 0
	if len(after.StackUpdates) == 0 && isChanged {
		lines = append(lines, "alsbot updates stacks only when somebody requests it.")
	}

	for _, update := range after.StackUpdates {
		if !slices.Contains(before.StackUpdates, update) {
			lines = append(lines, describeStackUpdate(update))
		}
	}
	return lines
}

// describeStackUpdate says when a schedule updates the stacks of its cluster, which images it takes, and what follows a failure.
func describeStackUpdate(update change.Patch) string {
	text := "alsbot updates the stacks of @" + update.Cluster

	switch {
	case update.IsStaging:
		return text + " every day, without asking and without a backup."
	case update.Asks:
		text += " at the chosen time. It asks beforehand, and without an approval it leaves that time out."
	default:
		text += " at the chosen time, without asking."
	}

	if update.IsTested {
		text += " It takes only images that have run on staging, so a stack that staging lacks gets none."
	}
	if update.UndoesFailures {
		text += " If a host breaks, alsbot brings the old images back."
	}
	return text + " " + describeDates(update)
}
