package hostbackup

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file says why a server in a container can't be used, and what to do about that.

// containerState is Docker's word for the state of a container, or one that the scripts add.
type containerState string

const (
	containerOnline  containerState = "online"
	containerRunning containerState = "running"
	containerCreated containerState = "created"
	containerAbsent  containerState = "absent"
	dockerOff        containerState = "off"
	dockerSilent     containerState = "silent"
)

// pageOfContainers has the variables and programs that a container needs.
const pageOfContainers = "docs/reference/containers.md"

// wrongPassword matches the errors with which PostgreSQL refuses a login.
var wrongPassword = regexp.MustCompile(`authentication failed|no password supplied|role ".*" does not exist`)

// blocker words the state of a server's container. refusal is the error of a program, if there is one.
func (state containerState) blocker(server source.Part, refusal string) blocker {
	name := server.Container()
	it := "the container " + name
	docker := func(verb string) model.Typed { return model.Typed("sudo docker " + verb + " " + shell.Names(name)) }
	readLog := model.Advise("To see why, run %s there.", docker("logs --tail 20"))
	again := model.Advise("Try again when its server is up.")
	otherContainer := model.Advise("Name the container of the database server itself. For an image that can't work, see %s#limits.",
		pageOfContainers)
	quoted := printed.Quotation(refusal, maxQuoted)

	switch state {
	case containerOnline:
		return blocker{}
	case dockerOff:
		return blocker{"Docker isn't running",
			model.Advise("Run %s there, or correct `on` in backup.sources.", model.Typed("sudo systemctl start docker"))}
	case dockerSilent:
		return blocker{"Docker doesn't answer", model.Advise("Check it with %s there. A restart of Docker also stops its containers.",
			model.Typed("sudo journalctl -u docker -n 20"))}
	case containerAbsent:
		return blocker{"there is no container " + name,
			model.Advise("Start its stack. If it has a new name, correct `container` in backup.sources.")}
	case "paused":
		return blocker{it + " is paused", model.Advise("Run %s there.", docker("unpause"))}
	case "hung":
		return blocker{it + " doesn't answer", readLog}
	case "restarting":
		return blocker{it + " keeps restarting", readLog}
	case "restarted", "recreated":
		return blocker{it + " was " + string(state) + " meanwhile", again}
	case "removing", "dead":
		return blocker{it + " is being removed", model.Advise("Start its stack again.")}
	case "starting":
		return blocker{it + " is still setting up its server", again}
	case "interrupted":
		return blocker{"the throw-away container was stopped", model.Advise("Try again.")}
	case "foreign":
		return blocker{it + " has no server of " + productsOf(server.Kind), otherContainer}
	case "closed":
		return blocker{it + " can't run a shell: " + quoted, otherContainer}
	case "refused":
		if refusedLogin.MatchString(refusal) || wrongPassword.MatchString(refusal) {
			return blocker{"no password of " + it + " works: " + quoted, givePassword(server)}
		}
		return blocker{"the server in " + it + " doesn't answer: " + quoted, readLog}
	default:
		return blocker{it + " is stopped", model.Advise("Run %s there.", docker("start"))}
	}
}

func productsOf(kind source.Kind) string {
	if kind.StandsFor(source.MySQL) {
		return "MariaDB or MySQL"
	}
	return kind.Title()
}

// containerTrouble returns what a failed script has found out about its container.
func containerTrouble(seen map[string]string) blocker {
	words := strings.Fields(seen["container"])
	if len(words) != 3 || !source.IsContainerName(words[2]) {
		return blocker{}
	}
	return containerState(words[0]).blocker(source.Part{Kind: source.Kind(words[1]), Server: source.ServerIn(words[2])}, seen["why"])
}

// offerNeighbours names the containers that run on the host of a server whose own is absent.
func (s server) offerNeighbours() model.Advice {
	if len(s.neighbours) == 0 {
		return model.Advice{}
	}
	return model.Advise("These containers run there: %s.", prose.List(slices.Sorted(slices.Values(s.neighbours))))
}

var (
	// taskOfSwarm matches the end of a container's name that changes at each deployment.
	taskOfSwarm = regexp.MustCompile(`\.\w+\.[a-z0-9]{25}$`)
	// shortID matches what the scripts print of a container that Docker doesn't know, such as one of podman.
	shortID = regexp.MustCompile(`^[0-9a-f]{12}$`)
)

// isLastingName reports whether a source could find a container by this name tomorrow.
func isLastingName(name string) bool {
	return source.IsContainerName(name) && !taskOfSwarm.MatchString(name) && !shortID.MatchString(name)
}
