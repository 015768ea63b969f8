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

	next := p.adviseRestoreBesideDatabase(r).
		And(p.adviseFile(r)).
		And(p.AdviseNoApproval(r)).
		And(p.adviseBreakGlass(r)).
		And(model.Advise("Connect Slack to get approvals: see docs/guide/connect-slack.md"))
	return model.NothingStarted(model.Refusal{Text: "`" + r.Request.Operation + "` needs approval, and approvals need Slack", Next: next})
}

// adviseRestoreBesideDatabase is for a restore of a database that nobody can approve. It offers the variant that loads the backup beside
// the live database, and so replaces nothing. The advice is empty for other runs, and if that variant needs approval too.
func (p Rules) adviseRestoreBesideDatabase(r runs.Run) model.Advice {
	beside, isRestore := hostbackup.Beside(r.Request)
	cluster, _ := p.Config.Cluster(beside.Cluster)
	// A backup source without paths stands for databases.
	hasDatabases := slices.ContainsFunc(cluster.Backup.Sources, func(source config.Source) bool { return len(source.Paths) == 0 })
	if !isRestore || !hasDatabases {
		return model.Advice{}
	}

	r.Request = beside
	r.Effect = model.Change
	if p.NeedsApproval(r) {
		return model.Advice{}
	}
	return model.Advise("To get single tables of a database back on its own host, run `%s`. That replaces nothing, and needs no approval.",
		forShell(beside))
}

// adviseFile is for a restore of a path that nobody can approve. It offers the variant that only unpacks that file or folder. The advice is
// empty for other runs, and if that variant needs approval too.
func (p Rules) adviseFile(r runs.Run) model.Advice {
	onlyFile, isRestore := hostbackup.OnlyFile(r.Request)
	if !isRestore {
		return model.Advice{}
	}

	r.Request = onlyFile
	r.Effect = model.Change
	if p.NeedsApproval(r) {
		return model.Advice{}
	}
	return model.Advise("To unpack only that path on its own host, run `%s`. That needs no approval.", forShell(onlyFile))
}

// AdviseNoApproval gives the line of the config with which a request would need no approval. `alsbot check` gives the same line.
// There is no such advice for destroying data if the config already allows --break-glass for that.
func (p Rules) AdviseNoApproval(r runs.Run) model.Advice {
	// The config's line lists the effects, such as restart, that need approval. It can't lift an approval that has another reason.
	const noEffect = ""
	hasOtherReason := p.Guards(r.Request, noEffect) || r.By.Source == runs.FromSchedule
	if hasOtherReason {
		return model.Advice{}
	}
	if r.Effect == model.Destroy && p.allowsBreakGlass(r) {
		return model.Advice{}
	}

	cluster, _ := p.Config.Cluster(r.Request.Cluster)
	return configured.AdviseNoApprovals(p.Config, cluster)
}

// adviseBreakGlass gives the command that starts a run without approval. If the config doesn't allow that yet, it first gives the setting
// that is needed.
func (p Rules) adviseBreakGlass(r runs.Run) model.Advice {
	if r.Effect == model.Read { // The config can't allow --break-glass for reads.
		return model.Advice{}
	}

	withFlag := r.Request.Plain()
	if withFlag.Flags == nil {
		withFlag.Flags = map[string][]string{}
	}
	withFlag.Flags[model.FlagBreakGlass] = []string{""}
	withFlag.Reason = cmp.Or(withFlag.Reason, "no approver without Slack")

	if p.allowsBreakGlass(r) {
		return model.Advise("To start it alone now, run `%s`.", forShell(withFlag))
	}
	return model.Advise("To start it alone now, %s in %s, and run `alsbot reload`. Then run `%s`.",
		p.describeEditForBreakGlass(r), p.Config.Path, forShell(withFlag))
}

// describeEditForBreakGlass says which edit of the config allows --break-glass for a run. A cluster's own list replaces the general one,
// and clusters that share a machine get the strictest of their lists.
func (p Rules) describeEditForBreakGlass(r runs.Run) string {
	effect := string(r.Effect)
	var strict []string
	sharing := p.Config.Machines().Sharing(r.Request.Cluster)
	for _, name := range append([]string{r.Request.Cluster}, sharing...) {
		cluster, _ := p.Config.Cluster(name)
		hasOwnList := cluster.Approval.BreakGlass != nil
		if hasOwnList && !slices.Contains(cluster.Approval.BreakGlass, effect) {
			strict = append(strict, "@"+name)
		}
	}

	if len(strict) > 0 {
		return "add " + effect + " to `approval.break_glass` of " + strings.Join(strict, " and ")
	}

	const noCluster = ""
	general := p.Config.ApprovalOf(noCluster)
	allowed := append(slices.Clone(general.BreakGlass), effect)
	return fmt.Sprintf("set `approval: {effects: [%s], break_glass: [%s]}`", strings.Join(general.Effects, ", "),
		strings.Join(allowed, ", "))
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
