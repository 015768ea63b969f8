// Package als defines every operation on Application Lifecycle Service (ALS) and Stackato clusters: its grammar, its plan, its
// commands, and how their output is read and judged. It is pure: it uses no network, no clock and no store.
//
// This package has the catalogue of operations and the names that other packages use. The shared types are defined in
// internal/kernel, and each family of operations has a package below internal/ops.
package als

import (
	"alsbot/als/internal/archives"
	"alsbot/als/internal/grammar"
	"alsbot/als/internal/impact"
	"alsbot/als/internal/judge"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/ops/backup"
	"alsbot/als/internal/ops/maintenance"
	"alsbot/als/internal/ops/monitor"
	"alsbot/als/internal/ops/patch"
	"alsbot/als/internal/ops/restore"
	"alsbot/als/internal/ops/roles"
	"alsbot/als/internal/ops/storage"
	"alsbot/als/internal/ops/support"
	"alsbot/als/internal/ops/system"
	"alsbot/als/internal/ops/upgrade"
	"alsbot/als/internal/probe"
	"alsbot/als/internal/procedure"
)

// Operations is everything that can be asked, in the order of help. The list
// is written out; a test finds an operation that is declared and not listed.
var Operations = Catalogue{
	patch.Status,
	patch.Install,
	patch.Reinstall,
	patch.Update,
	patch.Revert,
	patch.Reset,
	system.Status,
	system.Patch,
	system.Reboot,
	backup.ExportCluster,
	backup.ExportNode,
	restore.ImportCluster,
	restore.ImportNode,
	backup.List,
	backup.Verify,
	backup.Fetch,
	restore.Put,
	restore.Rehearse,
	backup.Prune,
	maintenance.Status,
	maintenance.On,
	maintenance.Off,
	upgrade.Status,
	upgrade.Cluster,
	upgrade.Node,
	storage.RelocateServices,
	storage.RelocateDroplets,
	storage.RelocateContainers,
	storage.Prepare,
	storage.QuotaStatus,
	storage.QuotaEnable,
	roles.Status,
	roles.Nodes,
	roles.List,
	roles.Processes,
	roles.Version,
	roles.Info,
	roles.Inspect,
	roles.Uptime,
	roles.History,
	roles.Start,
	roles.Stop,
	roles.Restart,
	roles.Add,
	roles.Remove,
	roles.SSHSetup,
	monitor.Status,
	monitor.NewRelicInstall,
	monitor.Nagios,
	support.Report,
	support.Logs,
	grammar.HelpCommand,
	grammar.PlanCommand,
}

// init connects the kernel to the catalogue and to the code that knows kato.
func init() {
	kernel.Register(Platform{
		Operations:         &Operations,
		Conclude:           conclude,
		Counts:             judge.Counts,
		Impact:             impact.Of,
		ImpactLine:         impact.Line,
		NoteElsewhere:      impact.AddRestart,
		SayUnreachableOnce: probe.MergeUnreachable,
		SecondSources:      probe.SecondSources,
		AnswerProbes:       probe.AnswerProbes,
		Answers:            probe.CheckAnswers,
		LogProbes:          judge.LogProbes,
		WithHooks:          procedure.WithHooks,
		WithBackupID:       archives.WithBackupID,
	})
}
