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

// makersOf returns the steps of the config's procedures and hooks that produce a backup file on a cluster.
func makersOf(cfg *config.Config, in config.Cluster) (makers []maker) {
	for _, procedure := range cfg.Procedures {
		isForCluster := len(procedure.Clusters) == 0 || slices.Contains(procedure.Clusters, in.Name)
		for _, step := range procedure.Steps {
			// Misfit says why the procedure can't run on the cluster, and is "" if it can.
			if step.Produces != "" && isForCluster && procedure.Misfit(in) == "" {
				makers = append(makers, maker{
					operation: procedure.Name,
					step:      step,
					params:    procedure.Params,
					// A procedure with a stronger effect, such as a restart, does more than back up.
					onlyBacksUp: procedure.Effect == string(model.Change),
				})
			}
		}
	}

	for _, hook := range cfg.Hooks {
		for _, step := range slices.Concat(hook.Before, hook.After) {
			if step.Produces != "" && hook.AppliesTo(in.Name) {
				makers = append(makers, maker{operation: hook.Around, step: step})
			}
		}
	}

	return makers
}

// Procedures returns the names of the procedures that produce a file on a cluster.
func Procedures(cfg *config.Config, in config.Cluster) (names []string) {
	withoutHooks := &config.Config{Procedures: cfg.Procedures}
	for _, m := range makersOf(withoutHooks, in) {
		names = append(names, m.operation)
	}
	return prose.Unique(names)
}

// series lists the backups that this step of a procedure or hook is expected to make, such as its dump on each host.
// It returns the files that the step already produced on the present nodes, and a made-up record for each host that a schedule covers.
// So the same kind of backup on a host may come more than once.
func (m maker) series(in config.Cluster, records []backups.Archive, schedules []schedule) []backups.Archive {
	present := m.producedOnPresentNodes(in, records)
	for _, s := range schedules {
		for _, host := range in.Hosts {
			standIn := backups.Archive{Operation: m.operation, Contents: s.args, File: m.step.Name, Node: host.Name}
			if s.makes(standIn) && m.runsOn(host, s.args) {
				present = append(present, standIn)
			}
		}
	}
	return present
}

// producedOnPresentNodes returns the records of the backup files that this step of a procedure or hook produced,
// on the nodes on which it still runs. records and the result are sorted oldest first.
func (m maker) producedOnPresentNodes(in config.Cluster, records []backups.Archive) (produced []backups.Archive) {
	lastRunByArgs := map[string]string{}
	for _, backup := range slices.Backward(records) {
		isOfStep := backup.Source == nil && backup.Operation == m.operation && backup.File == m.step.Name
		if !isOfStep {
			continue
		}

		// For such a file, Contents has the command's arguments, and Of is the run that made it.
		args := backup.Contents
		lastRunByArgs[args] = cmp.Or(lastRunByArgs[args], backup.Of)

		// A failed run with arguments that a person typed may be a typo, so alsbot doesn't expect further backups with those.
		isMistake := args != "" && !backup.Scheduled && backup.Verdict == backups.Failed
		if isMistake {
			continue
		}

		host, isListed := in.Host(backup.Node)
		isOnPresentHost := isListed && m.runsOn(host, args)
		// The config doesn't list the nodes of ALS, so the last run says which there are.
		isOnPresentALSNode := !in.IsHosts() && backup.Of == lastRunByArgs[args]
		if isOnPresentHost || isOnPresentALSNode {
			produced = append(produced, backup)
		}
	}

	slices.Reverse(produced)
	return produced
}

// runsOn reports whether this step of a procedure or hook runs on a plain host. The step's `on` names all hosts, one host or a role.
// args contains the arguments of its command, which replace placeholders such as {HOST} in `on`.
func (m maker) runsOn(host config.Host, args string) bool {
	target := m.step.On
	for i, value := range strings.Fields(args) {
		if i < len(m.params) {
			target = strings.ReplaceAll(target, "{"+m.params[i].Name+"}", value)
		}
	}

	switch target {
	case "all", host.Name:
		return true
	case model.Core: // A step without `on` has this value, and the config allows that only for a single host.
		return true
	}

	role, isRole := strings.CutPrefix(target, model.RolePrefix)
	return isRole && slices.Contains(host.Roles, role)
}
