// Package als has the catalogue of all operations, on ALS and Stackato clusters and on plain hosts, and answers the questions that
// need the catalogue. It is pure: it uses no network, no clock and no store.
//
// The operations' shared types are in internal/model, and each family of operations has a package below internal/ops.
package als

import (
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/internal/ops/backup"
	"alsbot/internal/ops/hostbackup"
	"alsbot/internal/ops/katopatch"
	"alsbot/internal/ops/logs"
	"alsbot/internal/ops/maintenance"
	"alsbot/internal/ops/monitor"
	"alsbot/internal/ops/ospatch"
	"alsbot/internal/ops/restore"
	"alsbot/internal/ops/roles"
	"alsbot/internal/ops/status"
	"alsbot/internal/ops/storage"
	"alsbot/internal/ops/undrain"
	"alsbot/internal/ops/upgrade"
	"alsbot/internal/planning/archives"
	"alsbot/internal/planning/impact"
	"alsbot/internal/planning/judge"
	"alsbot/internal/planning/probe"
	"alsbot/internal/planning/procedure"
	"alsbot/internal/planning/verdicts"
)

// Operations is everything that can be asked, in the order of help. The list
// is written out; a test finds an operation that is declared and not listed.
var Operations = model.Catalogue{
	katopatch.Status,
	katopatch.Install,
	katopatch.Reinstall,
	katopatch.Update,
	katopatch.Revert,
	katopatch.Reset,
	ospatch.Status,
	ospatch.Patch,
	ospatch.Undo,
	ospatch.Reboot,
	undrain.Undrain,
	backup.ExportCluster,
	backup.ExportNode,
	restore.ImportCluster,
	restore.ImportNode,
	hostbackup.Take,
	hostbackup.Restore,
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
	status.Status,
	status.Nodes,
	status.Roles,
	status.Processes,
	status.Version,
	status.Info,
	status.Inspect,
	status.Uptime,
	status.History,
	roles.Start,
	roles.Stop,
	roles.Restart,
	roles.Add,
	roles.Remove,
	roles.SSHSetup,
	monitor.Status,
	monitor.NewRelicInstall,
	monitor.Nagios,
	logs.Report,
	logs.Logs,
	grammar.HelpCommand,
	grammar.PlanCommand,
}

// init connects package model to the catalogue and to the code that knows kato.
func init() {
	model.Register(model.Platform{
		Operations:         &Operations,
		Conclude:           verdicts.Conclude,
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
