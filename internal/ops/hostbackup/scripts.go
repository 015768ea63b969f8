// Package hostbackup backs up, rehearses and restores the sources of plain hosts: the databases and paths of package source.
// Each database is a series of its own. The package backup lists, copies and prunes the files.
//
// A rehearsal runs the code of a restore: the script's `load` works beside the live data, and only `switch` touches that. The name of the
// old data has the run's ID, so --undo works after a run whose outcome is unknown. MySQL is a dialect of MariaDB's script. Scripts print
// typed notes, which package source weighs and words.
package hostbackup

import (
	"path"
	"slices"
	"strings"

	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

var (
	lookScript    = nodescript.Load("backup/look.sh")
	prepareScript = nodescript.Load("backup/prepare.sh")
	sweepScript   = nodescript.Load("backup/sweep.sh")
)

// action is a script that works on one part of a source. Each kind of source has an entry file with that name.
type action string

const (
	take     action = "take.sh"
	rehearse action = "rehearse.sh"
	restore  action = "restore.sh"
)

var (
	probeLook   = model.StepID{Key: "sources", Label: "list the databases and check the disks"}
	stepPrepare = model.StepID{Key: "source-prepare", Label: "prepare the backup directory"}
	stepSweep   = model.StepID{Key: "source-sweep", Label: "remove the temporary data"}
)

// site is one host in one run.
type site struct {
	host, cluster, run string
	dir                string // dir is the backup directory.
}

func siteOf(c model.Cluster, host string) site { return site{host, c.Name, c.Run, c.BackupDir} }

// argv returns the command that runs a script with the arguments of common.sh, and further ones.
func (s site) argv(script nodescript.Script, part source.Part, args ...string) []string {
	tag := model.DigestOf([]string{s.cluster, s.host})[:8]
	return script.Command(append([]string{s.dir, tag, s.run, string(part.Kind), part.Server, part.Database}, args...)...)
}

// step returns a step that changes no live data.
func (s site) step(id model.StepID, script nodescript.Script, part source.Part, args ...string) model.Step {
	step := id.Step(s.host, s.argv(script, part, args...))
	step.Harmless = true
	return step
}

// act returns the step that runs an action on one part of a source.
func (s site) act(id model.StepID, a action, part source.Part, args ...string) model.Step {
	return s.step(id, nodescript.Load(path.Join("backup", part.Kind.Traits().Script, string(a))), part, args...)
}

// look returns the probe whose result readHost reads. It lists the servers of some kinds, checks one of their databases unless
// that is "", and checks that some paths exist.
func (s site) look(kinds []source.Kind, database string, paths ...string) model.Step {
	var folders []string
	for _, kind := range kinds {
		folders = append(folders, kind.Traits().Script)
	}
	subject := source.Part{Kind: source.Kind(strings.Join(prose.Unique(folders), " ")), Database: database}
	return probeLook.Probe(s.host, s.argv(lookScript, subject, paths...)).Tolerated()
}

func (s site) prepare() model.Step { return s.step(stepPrepare, prepareScript, source.Part{}) }

// lane returns a host's steps between their preparation and their clean-up. Hosts work at once, and no failure stops a later step.
func (s site) lane(work []model.Step) []model.Step {
	steps := slices.Concat([]model.Step{s.prepare()}, work, []model.Step{s.step(stepSweep, sweepScript, source.Part{}).AsCleanup()})
	for i := range steps {
		steps[i].Parallel = true
		steps[i].Tolerate = true
	}
	return steps
}

// stepOf returns the ID of the step that works on a part.
func stepOf(verb string, part source.Part) model.StepID {
	return model.StepID{Key: "source:" + model.DigestOf(part)[:12], Label: verb + " " + part.Name()}
}
