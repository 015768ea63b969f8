package opstest

import (
	"strings"

	"alsbot/internal/model"
)

// AllRunning is the output of `kato status` for Cluster with all roles running.
const AllRunning = "Node 10.0.0.10\n  base RUNNING\n  controller RUNNING\n  primary RUNNING\n  router RUNNING\n" +
	"Node 10.0.0.11\n  base RUNNING\n  filesystem RUNNING\n  mysql RUNNING\n  postgresql RUNNING\n  redis RUNNING\n" +
	"Node 10.0.0.12\n  base RUNNING\n  dea RUNNING\nNode 10.0.0.13\n  base RUNNING\n  dea RUNNING\n"

// NodeList is the output of `kato node list` for Cluster.
const NodeList = "10.0.0.10 base controller primary router\n10.0.0.11 base filesystem mysql postgresql redis\n" +
	"10.0.0.12 base dea\n10.0.0.13 base dea\n"

// IdleProcesses is a list of processes without kato.
const IdleProcesses = "    1 /sbin/init\n  812 /usr/sbin/sshd -D\n"

// ProcessesCommand follows the name of a node in the key of a Kato for listing the processes.
const ProcessesCommand = "$ ps -e -ww -o pid= -o args="

// ExportProcess is a line of that list for a job that alsbot did not start.
const ExportProcess = " 4712 ruby /home/helion/bin/kato data export --cluster /mnt/x.tgz\n"

// HistoryCommand is the key of a Kato for reading the history.
const HistoryCommand = "core$ kato history --json"

// HistoryBefore is kato's history before an operation.
const HistoryBefore = `[{"time":"2026-11-23T03:00:00Z","node":"10.0.0.10","command":"kato start","status":"succeeded"}]`

// HistoryAfter returns HistoryBefore with a later entry for a command.
func HistoryAfter(command, status string) string {
	entry := `{"time":"2026-11-23T04:00:00Z","command":"` + command + `","status":"` + status + `"}`
	return strings.TrimSuffix(HistoryBefore, "]") + "," + entry + "]"
}

// HistoryAfterImport returns HistoryBefore with a later entry for an import.
func HistoryAfterImport(status string) string {
	return HistoryAfter("kato data import", status)
}

// WritableDirectory returns what a node reports of a directory that can receive an archive.
func WritableDirectory(dir string) model.Result {
	return Success("dir=" + dir + "\nreal=" + dir + "\nstate=writable\ntarget=absent\ntemp=absent\nfree=9999999999999\n")
}
