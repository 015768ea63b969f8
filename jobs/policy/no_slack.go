package policy

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/configured"
	"alsbot/internal/runs"
	"alsbot/internal/text/shell"
)

// CheckApprovable refuses a request that needs approval if alsbot runs without Slack, where nobody could approve it.
func (p Rules) CheckApprovable(r runs.Run) error {
	if p.Config.HasSlack() || r.Request.Dry || !p.NeedsApproval(r) {
		return nil
	}
	next := p.adviseBeside(r).And(p.adviseFile(r)).And(p.AdviseNoApproval(r)).And(p.adviseBreakGlass(r)).
		And(model.Advise("Connect Slack to get approvals: see docs/slack.md"))
	return model.NothingStarted(model.Refusal{Text: "`" + r.Request.Operation + "` needs approval, and approvals need Slack", Next: next})
}

// adviseBeside offers the restore that replaces nothing, if that needs no approval.
func (p Rules) adviseBeside(r runs.Run) model.Advice {
	beside, ok := hostbackup.Beside(r.Request)
	r.Request = beside
	r.Effect = model.Change
	c, _ := p.Config.Cluster(r.Request.Cluster)
	hasDatabases := slices.ContainsFunc(c.Backup.Sources, func(s config.Source) bool { return len(s.Paths) == 0 })
	if !ok || !hasDatabases || p.NeedsApproval(r) {
		return model.Advice{}
	}
	return model.Advise("To get single tables of a database back on its own host, run `%s`. That replaces nothing, and needs no approval.",
		forShell(beside))
}

// adviseFile offers the restore of one file or folder, if that needs no approval.
func (p Rules) adviseFile(r runs.Run) model.Advice {
	only, ok := hostbackup.OnlyFile(r.Request)
	r.Request = only
	r.Effect = model.Change
	if !ok || p.NeedsApproval(r) {
		return model.Advice{}
	}
	return model.Advise("To unpack only that path on its own host, run `%s`. That needs no approval.", forShell(only))
}

// AdviseNoApproval gives the line with which a request would need no approval, which is also the line that `alsbot check` gives.
// It doesn't advise that for destroying data if the config already allows --break-glass for that.
func (p Rules) AdviseNoApproval(r runs.Run) model.Advice {
	// No list of effects lifts an approval that is needed for another reason than the effect.
	const noEffect = ""
	hasOtherReason := p.Guards(r.Request, noEffect) || r.By.Source == runs.FromSchedule
	if hasOtherReason || r.Effect == model.Destroy && slices.Contains(p.ApprovalFor(r).BreakGlass, string(r.Effect)) {
		return model.Advice{}
	}
	c, _ := p.Config.Cluster(r.Request.Cluster)
	return configured.AdviseNoApprovals(p.Config, c)
}

// adviseBreakGlass gives the command that starts a run without approval, and first the setting that the config lacks for it.
func (p Rules) adviseBreakGlass(r runs.Run) model.Advice {
	if r.Effect == model.Read { // The config can't allow --break-glass for reads.
		return model.Advice{}
	}

	alone := r.Request.Plain()
	if alone.Flags == nil {
		alone.Flags = map[string][]string{}
	}

	alone.Flags[model.FlagBreakGlass] = []string{""}
	alone.Reason = cmp.Or(alone.Reason, "no approver without Slack")
	if slices.Contains(p.ApprovalFor(r).BreakGlass, string(r.Effect)) {
		return model.Advise("To start it alone now, run `%s`.", forShell(alone))
	}
	return model.Advise("To start it alone now, %s in %s, and run `alsbot reload`. Then run `%s`.",
		p.allowBreakGlass(r), p.Config.Path, forShell(alone))
}

// allowBreakGlass says which edit of the config allows --break-glass for a run. A cluster's own list replaces the general one, and
// clusters that share a machine get the strictest of their lists.
func (p Rules) allowBreakGlass(r runs.Run) string {
	effect := string(r.Effect)
	var strict []string
	for _, name := range append([]string{r.Request.Cluster}, p.Config.Machines().Sharing(r.Request.Cluster)...) {
		if c, _ := p.Config.Cluster(name); c.Approval.BreakGlass != nil && !slices.Contains(c.Approval.BreakGlass, effect) {
			strict = append(strict, "@"+name)
		}
	}

	if len(strict) > 0 {
		return "add " + effect + " to `approval.break_glass` of " + strings.Join(strict, " and ")
	}

	const noCluster = ""
	general := p.Config.ApprovalOf(noCluster)
	return fmt.Sprintf("set `approval: {effects: [%s], break_glass: [%s]}`",
		strings.Join(general.Effects, ", "), strings.Join(append(slices.Clone(general.BreakGlass), effect), ", "))
}

// plainForShell matches a command in which a shell changes nothing that matters: only its reason is quoted.
var plainForShell = regexp.MustCompile(`^[\w@%+=:,./ -]+ --reason "[\w@%+=:,./ -]+" @[\w.-]+$`)

// forShell returns a request as a line to paste into a shell.
func forShell(req model.Request) string {
	command := req.Command()
	if !plainForShell.MatchString(command) {
		command = shell.Quote(command)
	}
	return "alsbot do " + command
}
