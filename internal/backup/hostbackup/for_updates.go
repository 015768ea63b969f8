package hostbackup

import (
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
)

// This file gives `stacks update` what the backups know: how a stack was started, and how it is backed up.

var startScript = nodescript.Load("stacks/start.sh")

// Stack is a Compose stack that a host has a container or a volume of.
type Stack struct {
	Name    string
	Project source.Project
	// StartCommand finds out how the stack was started, for Started. It is nil if no container runs, or if a Compose file is gone.
	StartCommand []string
}

// ReadStacks returns the stacks in the output of a script that calls list_stacks. dockerTrouble says, as a clause, why Docker couldn't
// be asked. It is "" for a host without Docker too.
func ReadStacks(res model.Result) (stacks []Stack, dockerTrouble string) {
	f := readFacts(res)
	switch f.docker {
	case "":
	case dockerOff:
		return nil, "Docker isn't running"
	default:
		return nil, "Docker doesn't answer"
	}

	for _, s := range f.stacks(nil) {
		found := Stack{Name: s.name, Project: s.project}

		part := source.Part{Kind: source.Compose, Stack: s.name, Layout: source.Layout{Project: s.project}}
		if options := f.startOptions(part); options != nil {
			found.StartCommand = startScript.Command(options...)
		}
		stacks = append(stacks, found)
	}

	return stacks, ""
}

// Started returns the stack's project with the user, the directory and the profiles that StartCommand has found. unset names the variables
// that the stack's files use, and that may have come from whoever started the stack.
func (s Stack) Started(res model.Result) (project source.Project, unset []string) {
	report := readStartReport(res.Output)

	project = s.Project
	project.Start = report.completed(project.Start)
	return project, report.suspectVariables()
}

// Inspection returns the probe whose result StackBackupsOf reads.
func Inspection(c model.Cluster, host string) model.Step {
	return newHostRun(c, host).inspectForBackup(c, backupsByHost(c)[host])
}

// HasSource reports whether backup.sources covers a stack of a host.
func HasSource(c model.Cluster, host, stack string) bool {
	return slices.ContainsFunc(sourcesOn(c, host), func(s source.Source) bool { return s.HasStack(stack) })
}

// StackBackups plans the backups of some stacks of one host, each with its databases, as `backup --of` takes them.
type StackBackups struct {
	cluster model.Cluster
	listing *listing
}

// StackBackupsOf lists what a host backs up. rs contains the result of its Inspection.
func StackBackupsOf(c model.Cluster, host string, rs model.Results) StackBackups {
	return StackBackups{c, listSeries(c, readHost(c, host, rs), backupsByHost(c)[host])}
}

// SeriesOf returns the names of the series that make up the backup of a stack. If one of them can't be taken, it says why as a clause.
func (b StackBackups) SeriesOf(stack string) (names []string, why string, fix model.Advice) {
	if h := b.listing.blocker; h.isSet() {
		return nil, h.why, h.fix
	}

	isWanted := b.listing.wants(stackSubject(stack))
	for _, work := range b.listing.series {
		if !isWanted(work.Part) {
			continue
		}
		if work.Blocker != "" {
			return nil, work.Blocker, work.Fix
		}
		names = append(names, work.Part.Name())
	}

	if !slices.Contains(names, source.StackName(stack)) {
		return nil, "the backup doesn't find it", model.AdviseTo("see why", b.cluster.Command("backup", "--of", stack))
	}
	return names, "", model.Advice{}
}

// Plan returns the steps that take some series, one after the other, and the series as JudgeSeries needs them. No failure of a step
// stops a later step. Call it only once.
func (b StackBackups) Plan(names []string) ([]model.Step, []model.SeriesWork) {
	l, c := b.listing, b.cluster

	l.unwanted = map[string]bool{}
	for _, work := range l.series {
		l.unwanted[work.Part.Name()] = !slices.Contains(names, work.Part.Name())
	}

	var p model.Plan
	const isSelective = true
	checks := l.addWithCheck(&p, c, orphansOf(c), isSelective)
	p.Steps = withChecks(p.Steps, c, checks)

	for i := range p.Steps {
		p.Steps[i].Parallel = false
	}
	return p.Steps, p.Series
}

// JudgeSeries returns the verdict that `backup` would give on some series. It has the records of the new backups.
func JudgeSeries(c model.Cluster, series []model.SeriesWork, rs model.Results) model.Verdict {
	return judgeTake(model.Request{}, c, model.Plan{Series: series}, rs)
}

// ReplaceCommand returns the command that puts the backup of a stack in place.
func ReplaceCommand(c model.Cluster, backup string) model.Typed { return replaceCommand(c, backup, "") }
