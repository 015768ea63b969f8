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

// pendingServices names the services of a stack whose containers have to be created or started before more of its data can come back.
type pendingServices struct{ toCreate, toStart []string }

// awaitContainer records that `restore --missing` can't put back a volume or a database until the container of a Compose service exists.
// For a database, that container also has to run. Without the stack's Compose files, alsbot can't advise a command for that,
// and records the data as refused instead.
func (rp *restorePlan) awaitContainer(part source.Part, service string, containerExists bool) {
	if !rp.hasComposeFiles(part.Stack) {
		rp.refuse(part, blocker{"its container has to be created first, and no backup has its Compose file",
			model.Advise("Deploy the %s again in its manager. Start only its databases.", source.StackName(part.Stack))})
		return
	}

	pending := cmp.Or(rp.waits[part.Stack], new(pendingServices))
	rp.waits[part.Stack] = pending
	if !containerExists {
		pending.toCreate = prose.Unique(append(pending.toCreate, service))
	}
	if part.Kind.HasServers() {
		pending.toStart = prose.Unique(append(pending.toStart, service))
	}

	rp.skip(part, model.SkipWaiting, "its container has to be created first")
}

// hasComposeFiles reports whether a stack has Compose files, and the backups contain all of them.
func (rp *restorePlan) hasComposeFiles(stack string) bool {
	files := rp.projects[stack].Files
	for _, file := range files {
		isSaved := slices.ContainsFunc(rp.places, func(p savedPlace) bool {
			isTheFile := p.Path == file || p.Link == file
			return isTheFile && p.HasFiles
		})
		if !isSaved {
			return false
		}
	}
	return len(files) > 0
}

// maxStacks is how many stacks one advised command covers, so that a message can show it. The next request advises on the further ones.
const maxStacks = 10

// adviseCompose advises the Compose commands that people run after `restore --missing`, which starts no container itself. If some data
// still waits for its containers, they create those and start only the databases. Otherwise they start the restored stacks, if any.
func (rp *restorePlan) adviseCompose() model.Advice {
	var prepare, start commandLine
	isWaiting := false
	for _, stack := range rp.stacksInStartOrder() {
		// A stack is stuck if some of its data can't come back, even with its containers.
		if rp.isStuck[stack] || !rp.hasComposeFiles(stack) {
			continue
		}

		_, stackWaits := rp.waits[stack]
		if stackWaits || rp.needsStart(stack) {
			isWaiting = isWaiting || stackWaits
			prepare.add(rp, stack, rp.preparationOf(stack)...)
			start.add(rp, stack, rp.projects[stack].Up("-d"))
		}
	}

	host := rp.expectedData.host
	again := restoreMissingAgain(rp.cluster, host, rp.before)
	switch {
	case isWaiting:
		return model.Advise("To create the containers and start only the databases, run this on %s: %s. Then type %s again.",
			host, prepare.text(), again)
	case start.stacks > maxStacks:
		return model.Advise("To start the first %d stacks, run this on %s: %s. For the others, type %s again.", maxStacks, host,
			start.text(), again)
	case start.stacks > 0:
		return model.Advise("To start the stacks, run this on %s: %s.", host, start.text())
	}

	return model.Advice{}
}

// stacksInStartOrder returns the names of the saved stacks. A stack may use the network of another, so those that depend on fewer
// other stacks come first.
func (rp *restorePlan) stacksInStartOrder() []string {
	return slices.SortedFunc(maps.Keys(rp.projects), func(a, b string) int {
		byDependencies := cmp.Compare(len(rp.projects[a].After), len(rp.projects[b].After))
		return cmp.Or(byDependencies, cmp.Compare(a, b))
	})
}

// needsStart reports whether people should start a stack after the restore. That is so if one of its containers was created and never
// started. A stack without containers needs a start if it gets data back, and wasn't down at its backup.
func (rp *restorePlan) needsStart(stack string) bool {
	containers := rp.host.facts.containersOf(stack)
	if len(containers) == 0 {
		return rp.getsData[stack] && !rp.projects[stack].IsDown
	}
	return slices.ContainsFunc(containers, func(c container) bool { return c.status == containerCreated })
}

// preparationOf returns the subcommands of Compose that prepare a stack for the second `restore --missing`. They create its missing
// containers, and start only the database servers whose dumps wait to be loaded.
func (rp *restorePlan) preparationOf(stack string) (subcommands [][]string) {
	pending := cmp.Or(rp.waits[stack], new(pendingServices))
	if len(rp.host.facts.containersOf(stack)) == 0 {
		subcommands = append(subcommands, rp.projects[stack].Up("--no-start"))
	} else if len(pending.toCreate) > 0 {
		subcommands = append(subcommands, append([]string{"up", "--no-start", "--no-recreate"}, pending.toCreate...))
	}

	if len(pending.toStart) > 0 {
		subcommands = append(subcommands, append([]string{"up", "-d", "--no-deps"}, pending.toStart...))
	}
	return subcommands
}

// commandLine joins the shell commands for several stacks.
type commandLine struct {
	networks, commands []string
	stacks             int // stacks also counts those beyond maxStacks, which get no commands.
}

// text returns the whole line. The commands that create networks come first, and the line goes on if a network already exists.
// So the line can be pasted again after a failure.
func (l *commandLine) text() model.Typed {
	composeCommands := strings.Join(l.commands, " && ")
	parts := append(prose.Unique(l.networks), composeCommands)
	return model.Typed(strings.Join(parts, "; "))
}

// add adds some subcommands of Compose for a stack, and the commands that create the networks that the stack expects and the host lacks.
func (l *commandLine) add(rp *restorePlan, stack string, subcommands ...[]string) {
	if len(subcommands) == 0 {
		return
	}
	l.stacks++
	if l.stacks > maxStacks {
		return
	}

	project := rp.projects[stack]
	for _, network := range project.Networks {
		if _, exists := rp.host.facts.networks[network]; !exists && source.IsContainerName(network) {
			l.networks = append(l.networks, "sudo docker network create "+shell.Names(network))
		}
	}

	for _, arguments := range subcommands {
		l.commands = append(l.commands, "sudo "+shell.Names(project.Command(stack, rp.targets.isStandalone, arguments...)...))
	}
}
