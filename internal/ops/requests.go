package ops

import (
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/ops/upgrade"
	"alsbot/internal/planning/precheck"
)

// BacksUp reports whether a request only makes or maintains backups.
func BacksUp(r model.Request) bool { return OperationOf(r).Purpose.OnlyHandlesBackups() }

// TakesBackup reports whether a request only takes backups. It is false for a procedure of the config, whatever its name.
func TakesBackup(r model.Request) bool {
	return r.Definition == "" && slices.Contains([]string{archives.TakeSources, "export cluster", "export node"}, r.Operation)
}

// Preconditions returns the checks that `alsbot check --connect` makes, each on every node where it applies. The checks only warn,
// because no operation depends on them. They ask for as much free disk space and memory as an upgrade needs.
func Preconditions(c model.Cluster) []precheck.Need {
	needs := []precheck.Need{
		{Check: precheck.FilesystemNode, Node: model.Core, Warn: true},
		{Check: precheck.RolesRun, Node: model.Core, Warn: true},
		{Check: precheck.NotInMaintenance, Node: model.Core, Warn: true},
	}
	if len(c.Nodes) > 1 {
		needs = append(needs, precheck.Need{Check: precheck.CoreReaches, Node: model.Core, Warn: true})
	}

	for _, node := range c.NodeNames() {
		disk, memory := upgrade.RequiredSpace(c, node)
		checks := []precheck.Check{precheck.SudoAsksNothing, precheck.FreeDisk(disk), precheck.FreeMemory(memory), precheck.NoOtherJob}
		for _, check := range checks {
			needs = append(needs, precheck.Need{Check: check, Node: c.StepNode(node), Warn: true})
		}
	}

	return needs
}
