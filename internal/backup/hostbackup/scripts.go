// Package hostbackup backs up, rehearses and restores the sources of plain hosts: the databases, paths and stacks of package source.
// Each database is a series of its own. The package backup lists, copies and prunes the files.
//
// A rehearsal runs the code of a restore: the script's `load` works beside the live data, and only `switch` touches that data. The name of
// the old data contains the run's ID, so --undo works after a run whose outcome is unknown. MySQL is a dialect of MariaDB's script.
// Scripts print typed notes, which package source classifies and describes. A server in a container uses the same scripts as one on the
// host. restic is an alternative to an archive: its snapshots belong to the same series, and have the same retention.
package hostbackup

import (
	"path"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

var (
	inspectScript = nodescript.Load("backup/look.sh")
	prepareScript = nodescript.Load("backup/prepare.sh")
	sweepScript   = nodescript.Load("backup/sweep.sh")
)

// action is a script that works on one part of a source. Each kind of source has an entry file with that name.
type action string

const (
	take     action = "take.sh"
	rehearse action = "rehearse.sh"
	restore  action = "restore.sh"
	release  action = "release.sh" // Only servers in containers need this action.
)

var (
	probeInspect = model.StepID{Key: "sources", Label: "list the databases and check the disks"}
	stepPrepare  = model.StepID{Key: "source-prepare", Label: "prepare the backup directory"}
	stepSweep    = model.StepID{Key: "source-sweep", Label: "remove the temporary data"}
)

// hostRun is one host in one run.
type hostRun struct {
	host, cluster, run string
	dir                string // dir is the backup directory.
}

func newHostRun(c model.Cluster, host string) hostRun {
	return hostRun{host, c.Name, c.Run, c.BackupDir}
}

// tag returns a short digest that stands for the host in the names of temporary files, because several hosts may share a directory.
func (hr hostRun) tag() string { return model.DigestOf([]string{hr.cluster, hr.host})[:8] }

// argv returns the command that runs a script with the arguments of common.sh, and further ones.
func (hr hostRun) argv(script nodescript.Script, part source.Part, args ...string) []string {
	commonArgs := []string{hr.dir, hr.tag(), hr.run, string(part.Kind), part.Server, part.Database}
	return script.Command(append(commonArgs, args...)...)
}

// step returns a step that runs a script on the host. It is marked as harmless, so a caller whose script changes live data resets that.
func (hr hostRun) step(id model.StepID, script nodescript.Script, part source.Part, args ...string) model.Step {
	step := id.Step(hr.host, hr.argv(script, part, args...))
	step.Harmless = true
	return step
}

// act returns the step that runs an action on one part of a source.
func (hr hostRun) act(id model.StepID, a action, part source.Part, args ...string) model.Step {
	script := nodescript.Load(path.Join("backup", part.Kind.Traits().Script, string(a)))
	return hr.step(id, script, part, args...)
}

// inspect returns the read-only command that examines a host's backup directory and database servers, for readHost. scopes says which
// servers to list. The command also examines one database unless that is "", and checks that the given paths exist.
func (hr hostRun) inspect(scopes []source.Part, database string, paths ...string) model.Step {
	return hr.inspectWith(inspectScript, scopes, database, paths)
}

// inspectWith returns the read-only command that examines a host with a script whose output ends like that of look.sh. scopes says which
// database servers to list, and database names one to examine, or is "". args contains the script's own arguments.
func (hr hostRun) inspectWith(script nodescript.Script, scopes []source.Part, database string, args []string) model.Step {
	var scriptFolders, containers []string
	for _, part := range scopes {
		if part.Container() == "" {
			scriptFolders = append(scriptFolders, part.Kind.Traits().Script)
		} else {
			containers = append(containers, containerWord(part))
		}
	}

	// These scripts take lists where the others take the kind and the server of one part.
	join := func(words []string) string { return strings.Join(prose.Unique(words), " ") }
	subject := source.Part{Kind: source.Kind(join(scriptFolders)), Server: join(containers), Database: database}
	return probeInspect.Probe(hr.host, hr.argv(script, subject, args...)).Tolerated()
}

// containerWord returns the argument that names a part's container for a script, such as "postgresql:shop-db-1".
func containerWord(part source.Part) string {
	return part.Kind.Traits().Script + ":" + part.Container()
}

// keyRelease begins the keys of the steps that releases returns. The result of containerWord follows.
const keyRelease = "source-release:"

// releases returns a clean-up step for each container that has one of the given databases. It is needed because canceling a run ends
// the programs on the host, but none in a container.
func (hr hostRun) releases(parts ...source.Part) (steps []model.Step) {
	for _, part := range parts {
		if part.Container() == "" {
			continue
		}

		id := model.StepID{Key: keyRelease + containerWord(part), Label: "clean up in the container " + part.Container()}
		isPlanned := slices.ContainsFunc(steps, func(step model.Step) bool { return step.Key == id.Key })
		if !isPlanned {
			steps = append(steps, hr.act(id, release, source.Part{Kind: part.Kind, Server: part.Server}).AsCleanup().Tolerated())
		}
	}
	return steps
}

// isSweep reports whether a result is that of a clean-up.
func isSweep(res model.Result) bool {
	return strings.HasPrefix(res.Key, stepSweep.Key) || strings.HasPrefix(res.Key, keyRelease)
}

// prepare returns the step that prepares the backup directory. It leaves some marks on the host for the later steps of a backup.
func (hr hostRun) prepare(marks ...string) model.Step {
	return hr.step(stepPrepare, prepareScript, source.Part{}, marks...)
}

// lane returns all steps of one host in a backup or a test restore: the preparation, the work, and the clean-up. Several hosts run
// their steps in parallel, and no failure stops a later step. parts contains the databases and files that the work is about.
func (hr hostRun) lane(prepare model.Step, work []model.Step, parts ...source.Part) []model.Step {
	sweep := hr.step(stepSweep, sweepScript, source.Part{}).AsCleanup()
	steps := slices.Concat([]model.Step{prepare}, work, hr.releases(parts...), []model.Step{sweep})
	for i := range steps {
		steps[i].Parallel = true
		steps[i].Tolerate = true
	}
	return steps
}

// stepOf returns the ID of the step that works on a part. The verb only begins the label: the key depends on the part's series alone.
func stepOf(verb string, part source.Part) model.StepID {
	return model.StepID{Key: "source:" + model.DigestOf(part.Identity())[:12], Label: verb + " " + part.Name()}
}
