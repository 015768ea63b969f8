package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
)

// This file answers what people type out of habit from a shell. The nearest spelling would mislead them: `os revert` is no `os reboot`.

// habit is a wish that people put into other words than alsbot's.
type habit struct {
	// words has the beginnings of commands, with commas between them.
	words string
	// command is the operation that helps, and advice is a sentence that has it as %s.
	command, advice string
}

const toInstall = "To install the security updates, type %s. For all updates, add --all."

const noRemoval = "No command removes a package that you name. Do that on the host. To see the installed versions, type %s."

var habits = []habit{
	{"os remove, apt remove, apt purge, apt-get remove, apt-get purge", "os status", noRemoval},
	{"os revert, os rollback, os downgrade, os restore, os reset", "os undo", "To take an update back, type %s."},
	{"apt upgrade, apt-get upgrade, apt full-upgrade, apt dist-upgrade, apt-get dist-upgrade, os upgrade, os install, apt install, " +
		"apt-get install", "os patch", toInstall},
	{"updates, os update, os updates, apt update, apt-get update, apt list, cve, cves, os cve", "os status",
		"To list the waiting updates and their CVEs, type %s."},
}

// outOfHabit refuses words that have a habit's meaning, and offers what helps. It returns nil for other words.
func (p *parser) outOfHabit(words []word) error {
	var typed []string
	for _, w := range words {
		typed = append(typed, strings.ToLower(w.text))
	}
	if len(typed) > 1 && typed[0] == "sudo" {
		typed = typed[1:]
	}
	known := habits
	if p.catalogue.IsForHosts() { // On ALS, these words begin kato's commands.
		known = append(slices.Clip(known), habit{"patch, upgrade", "os patch", toInstall})
	}
	for _, h := range known {
		// A procedure may have replaced the operation, and no button may lead to that by accident.
		op, exists := p.catalogue.Find(h.command)
		for beginning := range strings.SplitSeq(h.words, ", ") {
			own := strings.Fields(beginning)
			if exists && op.Definition == "" && len(typed) >= len(own) && slices.Equal(typed[:len(own)], own) {
				offer := model.Typed(model.Command(model.Request{Operation: h.command, Cluster: p.req.Cluster, Dry: p.req.Dry}))
				next := model.Advise(h.advice, offer)
				// Further words may name packages or hosts, and a button never does more than what was typed.
				if len(typed) == len(own) || op.Effect(model.Request{}) == model.Read {
					next = next.WithOffers(offer)
				}
				return model.Refuse(next, "there is no command %q", beginning)
			}
		}
	}
	return nil
}
