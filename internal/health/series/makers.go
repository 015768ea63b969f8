package series

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// maker is a step of a procedure or hook that produces a file.
type maker struct {
	operation   string
	step        config.Step
	params      []config.Param
	onlyBacksUp bool
}

func makersOf(cfg *config.Config, in config.Cluster) (all []maker) {
	for _, p := range cfg.Procedures {
		for _, s := range p.Steps {
			if s.Produces != "" && (len(p.Clusters) == 0 || slices.Contains(p.Clusters, in.Name)) && p.Misfit(in) == "" {
				all = append(all, maker{p.Name, s, p.Params, p.Effect == string(model.Change)})
			}
		}
	}

	for _, h := range cfg.Hooks {
		for _, s := range slices.Concat(h.Before, h.After) {
			if s.Produces != "" && h.AppliesTo(in.Name) {
				all = append(all, maker{operation: h.Around, step: s})
			}
		}
	}

	return all
}

// Procedures returns the names of the procedures that produce a file on a cluster.
func Procedures(cfg *config.Config, in config.Cluster) (names []string) {
	for _, m := range makersOf(&config.Config{Procedures: cfg.Procedures}, in) {
		names = append(names, m.operation)
	}
	return prose.Unique(names)
}

// series returns a backup, or a stand-in for one, of each series that the step has now. A series may come more than once.
// Those are the series of the step's last run on each node, and those that a schedule asks for.
func (m maker) series(in config.Cluster, all []backups.Archive, schedules []schedule) (present []backups.Archive) {
	lastRun := map[string]string{} // The key is the command's arguments.
	for _, a := range slices.Backward(all) {
		if a.Source != nil || a.Operation != m.operation || a.File != m.step.Name {
			continue
		}

		lastRun[a.Contents] = cmp.Or(lastRun[a.Contents], a.Of)
		// Arguments that a person has mistyped once begin no series.
		isMistake := a.Contents != "" && !a.Scheduled && a.Verdict == backups.Failed
		h, isListed := in.Host(a.Node)

		// The config doesn't list the nodes of ALS, so the last run says which there are.
		if !isMistake && ((isListed && m.runsOn(h, a.Contents)) || (!in.IsHosts() && a.Of == lastRun[a.Contents])) {
			present = append(present, a)
		}
	}

	slices.Reverse(present)
	for _, by := range schedules {
		for _, h := range in.Hosts {
			one := backups.Archive{Operation: m.operation, Contents: by.args, File: m.step.Name, Node: h.Name}
			if by.makes(one) && m.runsOn(h, by.args) {
				present = append(present, one)
			}
		}
	}

	return present
}

// runsOn reports whether the step runs on a plain host if its command has some arguments.
func (m maker) runsOn(h config.Host, args string) bool {
	on := m.step.On
	for i, value := range strings.Fields(args) {
		if i < len(m.params) {
			on = strings.ReplaceAll(on, "{"+m.params[i].Name+"}", value)
		}
	}
	role, isRole := strings.CutPrefix(on, model.RolePrefix)
	// A step without `on` has the value Core, and the config allows that only for a single host.
	return on == "all" || on == model.Core || on == h.Name || (isRole && slices.Contains(h.Roles, role))
}
