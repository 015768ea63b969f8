package hostbackup

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file writes the commands of Compose that people run between two restores, and after them. --missing starts no container.

// wait is what a stack needs before more of it can come back.
type wait struct{ toCreate, toStart []string }

// await notes that a volume or a database needs the container of a service. A database needs it running.
func (rp *restorePlan) await(part source.Part, service string, exists bool) {
	if !rp.hasComposeFiles(part.Stack) {
		rp.refuse(part, blocker{"its container has to be created first, and no backup has its Compose file",
			model.Advise("Deploy the %s again in its manager. Start only its databases.", source.StackName(part.Stack))})
		return
	}

	w := cmp.Or(rp.waits[part.Stack], new(wait))
	rp.waits[part.Stack] = w
	if !exists {
		w.toCreate = prose.Unique(append(w.toCreate, service))
	}
	if part.Kind.HasServers() {
		w.toStart = prose.Unique(append(w.toStart, service))
	}

	rp.skip(part, model.SkipWaiting, "its container has to be created first")
}

func (rp *restorePlan) hasComposeFiles(stack string) bool {
	files := rp.projects[stack].Files
	return len(files) > 0 && !slices.ContainsFunc(files, func(file string) bool {
		return !slices.ContainsFunc(rp.places, func(p savedPlace) bool { return p.HasFiles && (p.Path == file || p.Link == file) })
	})
}

// maxStacks is how many stacks one command has, so that a message can show it. The next request has the further ones.
const maxStacks = 10

// adviseCompose returns the command that creates the containers and starts the databases, if the restore waits for those. Otherwise
// it returns the one that starts the stacks.
func (rp *restorePlan) adviseCompose() model.Advice {
	names := slices.SortedFunc(maps.Keys(rp.projects), func(a, b string) int { // A stack may use the network of another.
		return cmp.Or(cmp.Compare(len(rp.projects[a].After), len(rp.projects[b].After)), cmp.Compare(a, b))
	})
	var prepare, start commandLine
	isWaiting := false

	for _, name := range names {
		own := slices.DeleteFunc(slices.Clone(rp.host.facts.containers), func(c container) bool { return c.stack != name })
		isNew := slices.ContainsFunc(own, func(c container) bool { return c.status == containerCreated })
		isDue := isNew || len(own) == 0 && rp.getsData[name] && !rp.projects[name].IsDown
		w, waits := rp.waits[name]
		if rp.isStuck[name] || !rp.hasComposeFiles(name) || !isDue && !waits {
			continue
		}

		isWaiting = isWaiting || waits
		var steps [][]string
		if len(own) == 0 {
			steps = append(steps, rp.projects[name].Up("--no-start"))
		} else if waits && len(w.toCreate) > 0 {
			steps = append(steps, append([]string{"up", "--no-start", "--no-recreate"}, w.toCreate...))
		}

		if waits && len(w.toStart) > 0 {
			steps = append(steps, append([]string{"up", "-d", "--no-deps"}, w.toStart...))
		}

		prepare.add(rp, name, steps...)
		start.add(rp, name, rp.projects[name].Up("-d"))
	}

	again := RestoreMissing(rp.cluster.Name, rp.expectedData.host)
	switch {
	case isWaiting:
		return model.Advise("To create the containers and start only the databases, run this on %s: %s. Then type %s again.",
			rp.expectedData.host, prepare.text(), again)
	case start.stacks > maxStacks:
		return model.Advise("To start the first %d stacks, run this on %s: %s. For the others, type %s again.", maxStacks, rp.expectedData.host,
			start.text(), again)
	case start.stacks > 0:
		return model.Advise("To start the stacks, run this on %s: %s.", rp.expectedData.host, start.text())
	}

	return model.Advice{}
}

// commandLine joins the commands for several stacks.
type commandLine struct {
	networks, commands []string
	stacks             int
}

// text puts the networks first, and goes on if one exists. So the line can be pasted again after a failure.
func (l *commandLine) text() model.Typed {
	return model.Typed(strings.Join(append(prose.Unique(l.networks), strings.Join(l.commands, " && ")), "; "))
}

// add adds some subcommands of Compose for a stack, and the networks that it expects.
func (l *commandLine) add(f *restorePlan, stack string, subcommands ...[]string) {
	if len(subcommands) == 0 {
		return
	}
	if l.stacks++; l.stacks > maxStacks {
		return
	}

	p := f.projects[stack]
	for _, network := range p.Networks {
		if _, exists := f.host.facts.networks[network]; !exists && source.IsContainerName(network) {
			l.networks = append(l.networks, "sudo docker network create "+shell.Names(network))
		}
	}

	for _, arguments := range subcommands {
		l.commands = append(l.commands, "sudo "+shell.Names(p.Command(stack, f.targets.isStandalone, arguments...)...))
	}
}
