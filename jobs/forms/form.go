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
	"alsbot/internal/patch/osupdates"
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

// Form returns what a form offers a person, from the store alone. req is what the person has entered so far, and may be empty. A
// person without any access gets a refusal.
func (b *Builder) Form(ctx context.Context, by runs.Principal, req model.Request, channel string) (reply.Form, error) {
	seen, err := b.Rights.Visible(ctx, by, access.AllClusters)
	if err != nil {
		return reply.Form{}, err
	}

	f := reply.Form{Request: req, Several: len(b.Config.Clusters) > 1,
		Named: map[model.Named][]reply.Choice{}}
	groups := b.groupsOf(seen)
	within := seen
	chosen := slices.IndexFunc(groups, func(g access.Group) bool { return g.Name == req.Cluster })

	if chosen >= 0 {
		within = groups[chosen].Clusters
	} else {
		f.Request.Cluster, err = b.Rights.ResolveCluster(ctx, by, req.Cluster, channel)
		if err != nil || !seen.Has(f.Request.Cluster) {
			f.Request.Cluster = "" // Let the person choose a cluster.
		}
	}

	for _, c := range seen {
		f.Clusters = append(f.Clusters, c.Name)
	}

	rules := b.rulesOf(f.Request.Cluster, seen)
	f.NeedReason = rules.Reason
	offered := b.Rights.Offered(ctx, by, seen)
	commands := b.commandsOf(&f, seen, within)

	for _, op := range commands {
		if words := len(op.Params) > 0 && op.Params[0].Kind == model.KindWords; !words && offered(op) {
			if !slices.Contains(rules.BreakGlass, string(op.Effect(model.Request{Operation: op.Name}))) {
				op.Flags = slices.DeleteFunc(slices.Clone(op.Flags), func(fl model.Flag) bool { return fl.Name == model.FlagBreakGlass })
			}
			f.Operations = append(f.Operations, op)
		}
	}

	if chosen >= 0 {
		b.fitToGroup(&f, within)
	}

	b.offerGroups(&f, groups)
	err = b.Store.View(ctx, func(tx store.Tx) error {
		return errors.Join(fillForm(&f, tx, b.Config, b.Rights, seen), addCommon(&f, tx, b.Rights.Near(seen, channel)))
	})
	return f, err
}

// rulesOf returns the rules that shape the form of a cluster. Until a cluster is chosen, the form demands only what all clusters
// demand, and offers what any of them allows.
func (b *Builder) rulesOf(cluster string, seen access.Clusters) config.Approval {
	all := config.Approval{Reason: true}
	for _, c := range seen {
		if cluster == "" || c.Name == cluster {
			rules := b.Config.ApprovalOf(c.Name)
			all.Reason = all.Reason && rules.Reason && len(rules.Effects) > 0
			all.BreakGlass = append(all.BreakGlass, rules.BreakGlass...)
		}
	}
	return all
}

// commandsOf returns the commands of a form's cluster. It also adds what the config knows of plain hosts to the form. within
// has the clusters of the form's group, or else all that the person may see.
func (b *Builder) commandsOf(f *reply.Form, seen, within access.Clusters) model.Catalogue {
	commands := within.Catalogue(policy.CommandsOn(b.Config, b.Commands, f.Request.Cluster))
	if op, ok := grammar.Meant(commands, f.Request.Operation); ok {
		f.Request.Operation = op.Name
	} else if op, ok := seen.Catalogue(b.Commands).Find(f.Request.Operation); ok { // The person can still choose another cluster.
		commands = append(commands, op)
	}

	c, _ := b.Config.Cluster(f.Request.Cluster)
	for _, h := range c.Hosts {
		f.AddHost(h.Name, h.Roles)
	}

	return commands
}

// fillForm adds what the store knows of the chosen cluster.
func fillForm(f *reply.Form, tx store.Tx, cfg *config.Config, rs *access.Rights, seen access.Clusters) error {
	offered := map[string]bool{}
	for _, s := range cfg.Schedules {
		if cfg.ScheduleWithin(s, rs.Showing(seen)) && !offered[s.Name] {
			offered[s.Name] = true
			s.Cluster = cmp.Or(s.Group, s.Cluster)
			addChoice(f, model.NamesSchedule, s.Name, s.Name+": "+schedule.CommandOf(s))
		}
	}

	const noPrefix = ""
	if op, _ := f.Operations.Find(f.Request.Operation); op.Name == alsrestore.Rehearse.Name && op.Kinds == model.OnHosts {
		addChoice(f, model.NamesBackup, model.Latest, "the latest of every series")
	} else if op.Name == archives.RestoreSource && op.Definition == "" {
		addChoice(f, model.NamesBackup, model.Latest, "the newest that has it")
	}

	err := addBackups(f, tx, f.Request.Cluster, noPrefix)
	if op, _ := f.Operations.Find(f.Request.Operation); op.AnyCluster { // A new cluster is restored from the backup of another one.
		for _, c := range seen {
			if c.Name != f.Request.Cluster {
				err = errors.Join(err, addBackups(f, tx, c.Name, "@"+c.Name+": "))
			}
		}
	}

	read := 0
	bad := runs.Latest(tx, f.Request.Cluster, func(r runs.Run) bool {
		read++
		if seen.Has(r.Request.Cluster) {
			label := fmt.Sprintf("%s, %s: %s", r.ID, r.State, r.Text)
			addChoice(f, model.NamesRun, r.ID, label)
			if osupdates.IsPatch(r.Request) && r.State.Final() && !r.Started.IsZero() {
				addChoice(f, model.NamesUpdate, r.ID, fmt.Sprintf("%s, %s: %s", r.ID, r.State, cmp.Or(updatedBy(r), r.Text)))
			}
			if !r.State.Final() {
				addChoice(f, model.NamesOpenRun, r.ID, label)
			}
		}

		if r.Request.Cluster == "" || r.Request.Cluster != f.Request.Cluster {
			return read < maxRunsRead
		}
		if f.Nodes == nil && !r.Cluster.IsHosts() {
			addSurvey(f, r.Cluster)
		}

		if r.Verdict != nil && r.Verdict.Data.Patches != nil && f.Named[model.NamesPatch] == nil {
			for _, name := range r.Verdict.Data.Patches.Names {
				addChoice(f, model.NamesPatch, name, name)
			}
		}

		return read < reply.MaxChoices
	})

	return errors.Join(err, bad)
}

// updatedBy names the packages of a run's plan, with the day of its start. It returns "" if the plan has none.
func updatedBy(r runs.Run) string {
	var names []string
	for _, one := range osupdates.PlannedPackages(*r.Plan) {
		names = append(names, one.Name)
	}
	if len(names) == 0 {
		return ""
	}
	return prose.UpToThree(prose.Unique(names)) + ", " + r.Cluster.TitleTime(r.Started)
}

// addBackups offers the usable backups of a cluster, the newest first.
func addBackups(f *reply.Form, tx store.Tx, cluster, prefix string) error {
	all, err := runs.Backups(tx, cluster)
	slices.Reverse(all)
	for _, b := range all {
		label := fmt.Sprintf("%s, %s, %s", b.At.UTC().Format("2 Jan 15:04 MST"), humanize.IBytes(uint64(max(archives.DataSize(b), 0))),
			b.Operation)
		if b.File != "" && model.IsHostName(b.Node) {
			label = fmt.Sprintf("%s, %s: %s", b.At.UTC().Format("2 Jan 15:04 MST"), b.Node, b.File)
		}
		if b.FailedRehearsal() {
			label += ", didn't load in its rehearsal"
		}

		if !archives.IsUsable(b) && b.Gone == "" && b.Seen == backups.Missing { // The file may be back, and the planner checks again.
			b.Seen = ""
			label += ", was missing"
		}

		if archives.IsUsable(b) && fitsForm(*f, b) {
			addChoice(f, model.NamesBackup, b.Run, prefix+label)
			if b.Source != nil && b.Source.Database != "" && prefix == "" {
				addChoice(f, archives.NamesDump, b.Run, label)
			}
		}
	}

	return err
}

// fitsForm reports whether a form's command can take a backup. Only the restores of plain hosts take the sources of other
// clusters, and they take nothing but sources.
func fitsForm(f reply.Form, b runs.Backup) bool {
	op, _ := f.Operations.Find(f.Request.Operation)
	if op.NeedsSources && op.Kinds == model.OnHosts {
		return b.Source != nil
	}
	return b.Source == nil || b.Cluster == f.Request.Cluster
}

func addChoice(f *reply.Form, what model.Named, value, label string) {
	if len(f.Named[what]) < reply.MaxChoices {
		f.Named[what] = append(f.Named[what], reply.Choice{Value: value, Label: label})
	}
}

// addSurvey offers the nodes, the roles and kato's flags of a cluster as it was surveyed.
func addSurvey(f *reply.Form, c model.Cluster) {
	for i, op := range f.Operations {
		f.Operations[i].Flags = slices.DeleteFunc(slices.Clone(op.Flags), func(fl model.Flag) bool { return !c.HasFlag(fl) })
	}

	var roles []string
	for _, n := range c.Nodes[:min(len(c.Nodes), reply.MaxChoices)] {
		f.Nodes = append(f.Nodes, reply.Choice{Value: n.Name(), Label: n.Name()})
		roles = append(roles, n.Roles...)
	}

	slices.Sort(roles)
	for _, role := range slices.Compact(roles) {
		if len(f.Roles) < reply.MaxChoices {
			f.Roles = append(f.Roles, reply.Choice{Value: role, Label: role})
		}
	}
}

// previewLimit is how long a form waits for its plan.
const previewLimit = time.Minute

// Preview plans a command without creating a run. A person who may not request the command gets a refusal.
func (b *Builder) Preview(ctx context.Context, by runs.Principal, text, channel string) (reply.Preview, error) {
	ctx, cancel := context.WithTimeout(ctx, previewLimit)
	defer cancel()

	req, op, err := planner.Parse(b.Rights.CommandsFor(ctx, by, b.Commands, grammar.NamedCluster(text), channel), text)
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

// Plan gives a run its plan, and stores neither.
func (b *Builder) Plan(ctx context.Context, r runs.Run) (_ runs.Run, err error) {
	if err := b.Queues.Admit(ctx, &r); err != nil {
		return r, err
	}

	var plan model.Plan
	if r, err = b.Planner.WithBackupID(ctx, r); err == nil {
		r.Cluster, plan, err = b.Planner.Build(ctx, r)
	}
	if err != nil {
		why, next := reach.Explain(err)
		return r, &model.Refusal{Text: why, Next: next}
	}

	r.Plan = &plan
	return r, nil
}
