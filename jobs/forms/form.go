// Package forms builds what a person sees before sending a command: forms, previews of plans, and the Home page.
package forms

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dustin/go-humanize"

	"alsbot/internal/backup/alsrestore"
	"alsbot/internal/backup/archives"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/records/backupstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/access"
	"alsbot/jobs/planner"
	"alsbot/jobs/policy"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/jobs/reply"
	"alsbot/jobs/schedule"
	"alsbot/store"
)

// Builder builds forms, previews and the Home page for one person.
type Builder struct {
	Config   *config.Config
	Store    store.Store
	Commands model.Catalogue
	Rules    policy.Rules
	Rights   *access.Rights
	Queues   *queue.Manager
	Planner  *planner.Planner
}

// maxRunsRead is how many runs of other clusters a form reads at most, because Slack waits only three seconds for it.
const maxRunsRead = 300

// Form returns what a form offers a person, from the store alone. req is what the person entered so far, and may be empty. A
// person without any access gets a refusal. After an error of the store, the form still contains the choices that could be read.
func (b *Builder) Form(ctx context.Context, by runs.Principal, req model.Request, channel string) (reply.Form, error) {
	visible, err := b.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil {
		return reply.Form{}, err
	}

	form := reply.Form{Request: req, Several: len(b.Config.Clusters) > 1, Named: map[model.Named][]reply.Choice{}}
	for _, cluster := range visible {
		form.Clusters = append(form.Clusters, cluster.Name)
	}

	groups := b.groupsOf(visible)
	groupIndex := slices.IndexFunc(groups, func(group access.Group) bool { return group.Name == req.Cluster })
	isForGroup := groupIndex >= 0
	within := visible
	if isForGroup {
		within = groups[groupIndex].Clusters
	} else {
		form.Request.Cluster, err = b.Rights.ResolveCluster(ctx, by, req.Cluster, channel)
		if err != nil || !visible.Has(form.Request.Cluster) {
			form.Request.Cluster = "" // Let the person choose a cluster.
		}
	}

	rules := b.rulesOf(form.Request.Cluster, visible)
	form.NeedReason = rules.Reason
	isOffered := b.Rights.Offered(ctx, by, visible)
	commands := b.commandsOf(&form, visible, within)
	form.Operations = operationsForForm(commands, isOffered, rules)

	if isForGroup {
		b.fitToGroup(&form, within)
	}
	b.offerGroups(&form, groups)

	cluster, isChosen := b.Config.Cluster(form.Request.Cluster)
	isOnALS := isChosen && !cluster.IsHosts()

	// The lists of choices are independent, so a list that can't be read doesn't keep the others from the form.
	err = b.Store.View(ctx, func(tx store.Tx) error {
		b.addSchedules(&form, visible)
		return errors.Join(
			addBackupChoices(&form, tx, visible),
			addFromRecentRuns(&form, tx, visible, isOnALS),
			addCommon(&form, tx, b.Rights.Near(visible, channel)),
		)
	})
	return form, err
}

// operationsForForm returns the commands that a form offers. It leaves out the commands whose argument is another command, and
// removes --break-glass where the rules don't allow it.
func operationsForForm(commands model.Catalogue, isOffered func(model.Operation) bool, rules config.Approval) (offered model.Catalogue) {
	for _, op := range commands {
		takesCommand := len(op.Params) > 0 && op.Params[0].Kind == model.KindWords
		if takesCommand || !isOffered(op) {
			continue
		}

		effect := op.Effect(model.Request{Operation: op.Name})
		if !slices.Contains(rules.BreakGlass, string(effect)) {
			op.Flags = flagsWhere(op.Flags, func(flag model.Flag) bool { return flag.Name != model.FlagBreakGlass })
		}
		offered = append(offered, op)
	}
	return offered
}

// flagsWhere returns a new list with the flags for which keep is true.
func flagsWhere(flags []model.Flag, keep func(model.Flag) bool) (kept []model.Flag) {
	for _, flag := range flags {
		if keep(flag) {
			kept = append(kept, flag)
		}
	}
	return kept
}

// rulesOf returns the rules of approval that shape a form: whether it demands a reason, and for which effects it offers --break-glass.
// cluster is "" until the person has chosen one. The form then demands only what all visible clusters demand, and offers what any allows.
func (b *Builder) rulesOf(cluster string, visible access.Clusters) config.Approval {
	combined := config.Approval{Reason: true}
	for _, c := range visible {
		if cluster == "" || c.Name == cluster {
			rules := b.Config.ApprovalOf(c.Name)
			// Without effects, no command needs approval there.
			demandsReason := rules.Reason && len(rules.Effects) > 0
			combined.Reason = combined.Reason && demandsReason
			combined.BreakGlass = append(combined.BreakGlass, rules.BreakGlass...)
		}
	}
	return combined
}

// commandsOf returns the commands of a form's cluster. It also changes the form: its operation gets the name that it has on that cluster,
// and the cluster's plain hosts are added as choices. within contains the clusters of the form's group, or else all visible clusters.
func (b *Builder) commandsOf(form *reply.Form, visible, within access.Clusters) model.Catalogue {
	commands := within.Catalogue(policy.CommandsOn(b.Config, b.Commands, form.Request.Cluster))
	if op, ok := grammar.Meant(commands, form.Request.Operation); ok {
		form.Request.Operation = op.Name
	} else if op, ok := visible.Catalogue(b.Commands).Find(form.Request.Operation); ok { // The person can still choose another cluster.
		commands = append(commands, op)
	}

	cluster, _ := b.Config.Cluster(form.Request.Cluster)
	for _, host := range cluster.Hosts {
		form.AddHost(host.Name, host.Roles)
	}

	return commands
}

// addSchedules offers the schedules that the person may see. A schedule on a group is offered once, with the group in its label.
func (b *Builder) addSchedules(form *reply.Form, visible access.Clusters) {
	isAdded := map[string]bool{}
	for _, sched := range b.Config.Schedules {
		if b.Config.ScheduleWithin(sched, b.Rights.Showing(visible)) && !isAdded[sched.Name] {
			isAdded[sched.Name] = true
			sched.Cluster = cmp.Or(sched.Group, sched.Cluster)
			addChoice(form, model.NamesSchedule, sched.Name, sched.Name+": "+schedule.CommandOf(sched))
		}
	}
}

// addBackupChoices offers the backups that the form's operation can take: `latest` where that works, the backups of the form's cluster,
// and for some operations those of the other visible clusters. A cluster whose backups can't be read doesn't hide the others.
func addBackupChoices(form *reply.Form, tx store.Tx, visible access.Clusters) error {
	op, _ := form.Operations.Find(form.Request.Operation)
	// `latest` works for a rehearsal on plain hosts, and for alsbot's own restore. A procedure from the config has a Definition.
	if op.Name == alsrestore.Rehearse.Name && op.Kinds == model.OnHosts {
		addChoice(form, model.NamesBackup, model.Latest, "the latest of every series")
	} else if op.Name == archives.RestoreSource && op.Definition == "" {
		addChoice(form, model.NamesBackup, model.Latest, "the newest that has it")
	}

	const noPrefix = ""
	errs := []error{addBackups(form, tx, form.Request.Cluster, noPrefix)}
	if op.AnyCluster { // A new cluster is restored from the backup of another one.
		for _, cluster := range visible {
			if cluster.Name != form.Request.Cluster {
				errs = append(errs, addBackups(form, tx, cluster.Name, "@"+cluster.Name+": "))
			}
		}
	}
	return errors.Join(errs...)
}

// maxDescribedUpdates is how many updates get their packages or stacks into their label. That needs a run's whole record, which is
// large on many hosts.
const maxDescribedUpdates = 10

// addFromRecentRuns offers the recent runs that the person may see. If the form's own cluster runs ALS, it also takes the newest
// list of nodes and the newest list of patches from that cluster's runs.
func addFromRecentRuns(form *reply.Form, tx store.Tx, visible access.Clusters, isOnALS bool) error {
	op, _ := form.Operations.Find(form.Request.Operation)
	asksForUpdate := slices.ContainsFunc(op.Params, func(p model.Param) bool { return p.Names == model.NamesUpdate })
	asksForImages := slices.ContainsFunc(op.Params, func(p model.Param) bool { return p.Names == model.NamesImageUpdate })
	read := func(tx store.Tx, id string) (runs.Run, bool, error) {
		head, ok, err := runs.Head(tx, id)
		isDescribed := asksForUpdate && isEndedUpdate(head) && len(form.Named[model.NamesUpdate]) < maxDescribedUpdates
		isOfImages := asksForImages && stacks.IsUpdate(head.Request)
		areStacksDescribed := isOfImages && len(form.Named[model.NamesImageUpdate]) < maxDescribedUpdates
		if isOnALS || isDescribed || areStacksDescribed {
			return runs.Get(tx, id)
		}
		return head, ok, err
	}

	searched := 0
	return runs.LatestSince(tx, form.Request.Cluster, time.Time{}, read, func(r runs.Run) bool {
		searched++
		if visible.Has(r.Request.Cluster) {
			addRun(form, r)
		}

		isOnFormsCluster := r.Request.Cluster != "" && r.Request.Cluster == form.Request.Cluster
		if !isOnFormsCluster {
			return searched < maxRunsRead
		}

		if form.Nodes == nil && isOnALS {
			addSurvey(form, r.Cluster)
		}
		listsPatches := r.Verdict != nil && r.Verdict.Data.Patches != nil
		if listsPatches && form.Named[model.NamesPatch] == nil {
			for _, name := range r.Verdict.Data.Patches.Names {
				addChoice(form, model.NamesPatch, name, name)
			}
		}
		return searched < reply.MaxChoices
	})
}

// addRun offers a run in each list that it belongs to: all runs, the updates that ran, and the open runs.
func addRun(form *reply.Form, r runs.Run) {
	label := fmt.Sprintf("%s, %s: %s", r.ID, r.State, r.Text)
	addChoice(form, model.NamesRun, r.ID, label)

	if isEndedUpdate(r) {
		addChoice(form, model.NamesUpdate, r.ID, fmt.Sprintf("%s, %s: %s", r.ID, r.State, cmp.Or(describeUpdatedPackages(r), r.Text)))
	}
	if stacks.IsUpdate(r.Request) && r.State.Final() && !r.Started.IsZero() {
		addChoice(form, model.NamesImageUpdate, r.ID, fmt.Sprintf("%s, %s: %s", r.ID, r.State, cmp.Or(describeUpdatedStacks(r), r.Text)))
	}
	if !r.State.Final() {
		addChoice(form, model.NamesOpenRun, r.ID, label)
	}
}

// isEndedUpdate reports whether a run of `os patch` has started and ended.
func isEndedUpdate(r runs.Run) bool {
	return r.State.Final() && !r.Started.IsZero() && osupdates.IsPatch(r.Request)
}

// describeUpdatedPackages names the packages that a run planned to update, with the day of its start. It returns "" without any.
func describeUpdatedPackages(r runs.Run) string {
	if r.Plan == nil {
		return ""
	}

	var names []string
	for _, pkg := range osupdates.PlannedPackages(*r.Plan) {
		names = append(names, pkg.Name)
	}
	if len(names) == 0 {
		return ""
	}
	return prose.UpToThree(prose.Unique(names)) + ", " + r.Cluster.TitleTime(r.Started)
}

// describeUpdatedStacks names the stacks whose images a run changed, with the day of its start. It returns "" without any.
func describeUpdatedStacks(r runs.Run) string {
	var names []string
	for _, change := range r.SwitchedStacks() {
		names = append(names, change.Stack)
	}
	if len(names) == 0 {
		return ""
	}
	return prose.UpToThree(prose.Unique(names)) + ", " + r.Cluster.TitleTime(r.Started)
}

// addBackups offers the usable backups of a cluster, the newest first. prefix begins each label, and is "" for the form's own cluster.
// After an error, the backups that could be read are still offered.
func addBackups(form *reply.Form, tx store.Tx, cluster, prefix string) error {
	return backupstore.Scan(tx, backupstore.NewestFirst(cluster), backupstore.All, func(_ string, backup runs.Backup) bool {
		addBackup(form, backup, prefix)

		hasAllBackups := len(form.Named[model.NamesBackup]) == reply.MaxChoices
		hasAllDumps := prefix != "" || len(form.Named[archives.NamesDump]) == reply.MaxChoices
		return !hasAllBackups || !hasAllDumps
	})
}

// addBackup offers a backup if it is usable and fits the form's command.
func addBackup(form *reply.Form, backup runs.Backup, prefix string) {
	label := backupLabel(backup)

	// A file that was only found missing may be back, and the planner checks again. Gone is set if alsbot knows why the file is gone.
	wasMissing := backup.Gone == "" && backup.Seen == backups.Missing
	if wasMissing && !archives.IsUsable(backup) {
		backup.Seen = ""
		label += ", was missing"
	}
	if !archives.IsUsable(backup) || !fitsForm(*form, backup) {
		return
	}

	addChoice(form, model.NamesBackup, backup.Run, prefix+label)
	isDump := backup.Source != nil && backup.Source.Database != ""
	if isDump && prefix == "" {
		addChoice(form, archives.NamesDump, backup.Run, label)
	}
}

// backupLabel describes a backup in a list of choices: by its host and file if it has those, and otherwise by its size and operation.
func backupLabel(backup runs.Backup) string {
	at := backup.At.UTC().Format("2 Jan 15:04 MST")
	size := humanize.IBytes(uint64(max(archives.DataSize(backup), 0)))
	label := fmt.Sprintf("%s, %s, %s", at, size, backup.Operation)
	if backup.File != "" && model.IsHostName(backup.Node) {
		label = fmt.Sprintf("%s, %s: %s", at, backup.Node, backup.File)
	}

	if backup.FailedRehearsal() {
		label += ", didn't load in its rehearsal"
	}
	return label
}

// fitsForm reports whether a form should offer a backup for its command. A backup of a plain host's files or database has a Source, and an
// export of ALS has none. The restores of plain hosts take only backups with a Source, from any cluster. Other commands take those only
// from the form's own cluster.
func fitsForm(form reply.Form, backup runs.Backup) bool {
	op, _ := form.Operations.Find(form.Request.Operation)
	if op.NeedsSources && op.Kinds == model.OnHosts {
		return backup.Source != nil
	}
	return backup.Source == nil || backup.Cluster == form.Request.Cluster
}

// addChoice adds a choice to one of a form's lists, unless that list is full.
func addChoice(form *reply.Form, list model.Named, value, label string) {
	if len(form.Named[list]) < reply.MaxChoices {
		form.Named[list] = append(form.Named[list], reply.Choice{Value: value, Label: label})
	}
}

// addSurvey makes a form offer the nodes and the roles of an ALS cluster, as an earlier run found them in c. It also removes the flags that
// the cluster's version of kato, the command-line tool of ALS, lacks.
func addSurvey(form *reply.Form, c model.Cluster) {
	for i, op := range form.Operations {
		form.Operations[i].Flags = flagsWhere(op.Flags, c.HasFlag)
	}

	var roles []string
	for _, node := range c.Nodes[:min(len(c.Nodes), reply.MaxChoices)] {
		form.Nodes = append(form.Nodes, reply.Choice{Value: node.Name(), Label: node.Name()})
		roles = append(roles, node.Roles...)
	}

	slices.Sort(roles)
	for _, role := range slices.Compact(roles) {
		if len(form.Roles) < reply.MaxChoices {
			form.Roles = append(form.Roles, reply.Choice{Value: role, Label: role})
		}
	}
}

// previewLimit is how long a form waits for its plan.
const previewLimit = time.Minute

// Preview plans a command without creating a run. A person who may not request the command gets a refusal.
func (b *Builder) Preview(ctx context.Context, by runs.Principal, text, channel string) (reply.Preview, error) {
	ctx, cancel := context.WithTimeout(ctx, previewLimit)
	defer cancel()

	commands := b.Rights.CommandsFor(ctx, by, b.Commands, grammar.NamedCluster(text), channel)
	req, op, err := planner.Parse(commands, text)
	if err != nil {
		return reply.Preview{}, err
	}
	if req.Cluster, err = b.Rights.ResolveCluster(ctx, by, req.Cluster, channel); err != nil {
		return reply.Preview{}, err
	}
	if err := b.Rights.Authorize(ctx, by, op, req); err != nil {
		return reply.Preview{}, err
	}

	now := time.Now().UTC().Round(0)
	r := runs.Run{ID: planner.PreviewID(by, now), Text: req.Command(), Request: req, Effect: op.Effect(req), By: by, Asked: now,
		State: runs.Planned}
	r, err = b.Plan(ctx, b.Planner.WithEffectOfBackup(ctx, r))
	if ctx.Err() != nil {
		return reply.Preview{}, &model.Refusal{Text: "The checks take longer than " + previewLimit.String() + ", so there is no preview",
			Next: model.Advise("To request it, type %s. Approvers see the plan", model.Typed(r.Text))}
	}
	if err != nil {
		return reply.Preview{}, err
	}

	return reply.Preview{Run: r, Guarded: b.Rules.NeedsApproval(r)}, nil
}

// Plan returns a run with its plan, and stores neither. If planning fails, the error is a refusal that explains why.
func (b *Builder) Plan(ctx context.Context, r runs.Run) (runs.Run, error) {
	if err := b.Queues.Admit(ctx, &r); err != nil {
		return r, err
	}

	r, err := b.Planner.WithBackupID(ctx, r)
	if err != nil {
		return r, explainedRefusal(err)
	}
	var plan model.Plan
	if r.Cluster, plan, err = b.Planner.Build(ctx, r); err != nil {
		return r, explainedRefusal(err)
	}

	r.Plan = &plan
	return r, nil
}

// explainedRefusal turns an error of planning into a refusal that gives the cause and the next step.
func explainedRefusal(err error) error {
	why, next := reach.Explain(err)
	explained := &model.Refusal{Text: why, Next: next}
	if refusal, isRefusal := errors.AsType[*model.Refusal](err); isRefusal {
		explained.Input = refusal.Input
	}
	return explained
}
