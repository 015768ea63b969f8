// Package hostbackup backs up, rehearses and restores the sources of plain hosts: PostgreSQL, MariaDB and paths. Each database is a
// series of its own. The package backup lists, copies and prunes the files.
package hostbackup

import (
	"embed"
	"slices"
	"strings"
	"sync"

	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
	"alsbot/internal/text/prose"
)

//go:embed node/*.sh
var files embed.FS

// joined holds each combination of files once, because a plan may have it in a thousand steps.
var joined sync.Map

// text returns common.sh, followed by other files of the directory node.
func text(names ...string) string {
	key := strings.Join(names, " ")
	if known, ok := joined.Load(key); ok {
		return known.(string)
	}
	var all []byte
	for _, name := range append([]string{"common"}, names...) {
		content, _ := files.ReadFile("node/" + name + ".sh") // The names are constants, or kinds of sources.
		all = append(all, content...)
	}
	known, _ := joined.LoadOrStore(key, string(all))
	return known.(string)
}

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
func (s site) argv(script string, args ...string) []string {
	tag := model.DigestOf([]string{s.cluster, s.host})[:8]
	return model.Script(script, "alsbot-source", append([]string{s.dir, tag, s.run}, args...)...)
}

// step returns a step that changes no live data.
func (s site) step(id model.StepID, script string, args ...string) model.Step {
	step := id.Step(s.host, s.argv(script, args...))
	step.Harmless = true
	return step
}

// act returns the step that runs an action, such as "take", on one part of a source.
func (s site) act(id model.StepID, action string, part source.Part, args ...string) model.Step {
	return s.step(id, text(string(part.Kind), action), append([]string{part.Server, part.Database}, args...)...)
}

// look returns the probe whose result readHost reads.
func (s site) look(kinds ...string) model.Step {
	return probeLook.Probe(s.host, s.argv(archives.MountScript+text("look"), prose.Unique(kinds)...)).Tolerated()
}

func (s site) prepare() model.Step { return s.step(stepPrepare, text("prepare")) }

// lane returns a host's steps between their preparation and their clean-up. Hosts work at once, and no failure stops a later step.
func (s site) lane(work []model.Step) []model.Step {
	steps := slices.Concat([]model.Step{s.prepare()}, work, []model.Step{s.step(stepSweep, text()+"sweep\n").AsCleanup()})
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
