// Package ops contains the catalogue of all operations, on ALS and Stackato clusters and on plain hosts, and answers the questions
// that need the catalogue. It is pure: it uses no network, no clock and no store.
//
// The operations' shared types are in internal/model, and each family of operations has a package of its own: in internal/backup,
// in internal/patch, or below this one.
package ops

import (
	"alsbot/internal/backup"
	"alsbot/internal/backup/alsrestore"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/ops/logs"
	"alsbot/internal/ops/maintenance"
	"alsbot/internal/ops/monitor"
	"alsbot/internal/ops/roles"
	"alsbot/internal/ops/stacks"
	"alsbot/internal/ops/status"
	"alsbot/internal/ops/storage"
	"alsbot/internal/ops/undrain"
	"alsbot/internal/ops/upgrade"
	"alsbot/internal/patch/alspatch"
	"alsbot/internal/patch/osupdates"
)

// Operations lists everything that people can request, in the order in which help shows it. The list is maintained by hand.
// A test fails if an operation is declared and not listed.
var Operations = model.Catalogue{
	alspatch.Status,
	alspatch.Install,
	alspatch.Reinstall,
	alspatch.Update,
	alspatch.Revert,
	alspatch.Reset,
	osupdates.Status,
	osupdates.Patch,
	osupdates.Undo,
	osupdates.Reboot,
	undrain.Undrain,
	stacks.Status,
	stacks.Update,
	stacks.Undo,
	backup.ExportCluster,
	backup.ExportNode,
	alsrestore.ImportCluster,
	alsrestore.ImportNode,
	hostbackup.Take,
	hostbackup.Restore,
	backup.List,
	hostbackup.Find,
	backup.Verify,
	backup.Fetch,
	alsrestore.Put,
	alsrestore.Rehearse,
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
	HelpCommand,
	PlanCommand,
}

// Lookup returns the named operation in the form that it has on a kind of cluster. For a procedure or a command of alsbot itself,
// it returns the zero Operation, whose fields all mean "nothing special".
func Lookup(kind model.ClusterKind, name string) model.Operation {
	op, _ := Operations.Find(name)
	return op.OnKind(kind)
}

// OperationOn returns the operation of a request in the form that it has on a kind of cluster. For a procedure of the config, it
// returns the zero Operation, even if the procedure has the name of a built-in operation.
func OperationOn(kind model.ClusterKind, r model.Request) model.Operation {
	// Only a request for a procedure of the config has a Definition.
	if r.Definition != "" {
		return model.Operation{}
	}
	return Lookup(kind, r.Operation)
}

// OperationOf returns the operation of a request in its form for ALS, or the zero Operation for a procedure. Use it to read
// properties that both kinds of cluster share, or that only ALS has.
func OperationOf(r model.Request) model.Operation { return OperationOn(model.ALSCluster, r) }
