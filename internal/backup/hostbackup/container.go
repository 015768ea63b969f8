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

// pageOfContainers is the page of the manual that lists the variables and programs that a container needs.
const pageOfContainers = "docs/reference/containers.md"

// wrongPassword matches the errors with which PostgreSQL refuses a login.
var wrongPassword = regexp.MustCompile(`authentication failed|no password supplied|role ".*" does not exist`)

// blocker says why a database server can't be used while its container is in this state, and what to do about that.
// It returns the zero value if the server is online. refusal is the error that a program printed, if there is one.
func (state containerState) blocker(server source.Part, refusal string) blocker {
	name := server.Container()
	theContainer := "the container " + name
	dockerCommand := func(verb string) model.Typed { return model.Typed("sudo docker " + verb + " " + shell.Names(name)) }
	readLog := model.Advise("To see why, run %s there.", dockerCommand("logs --tail 20"))
	tryAgain := model.Advise("Try again when its server is up.")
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
		return blocker{theContainer + " is paused", model.Advise("Run %s there.", dockerCommand("unpause"))}
	case "hung":
		return blocker{theContainer + " doesn't answer", readLog}
	case "restarting":
		return blocker{theContainer + " keeps restarting", readLog}
	case "restarted", "recreated":
		return blocker{theContainer + " was " + string(state) + " meanwhile", tryAgain}
	case "removing", "dead":
		return blocker{theContainer + " is being removed", model.Advise("Start its stack again.")}
	case "starting":
		return blocker{theContainer + " is still setting up its server", tryAgain}
	case "interrupted":
		return blocker{"the throw-away container was stopped", model.Advise("Try again.")}
	case "foreign":
		return blocker{theContainer + " has no server of " + productsOf(server.Kind), otherContainer}
	case "closed":
		return blocker{theContainer + " can't run a shell: " + quoted, otherContainer}
	case "refused":
		if refusedLogin.MatchString(refusal) || wrongPassword.MatchString(refusal) {
			return blocker{"no password of " + theContainer + " works: " + quoted, givePassword(server)}
		}
		return blocker{"the server in " + theContainer + " doesn't answer: " + quoted, readLog}
	default:
		return blocker{theContainer + " is stopped", model.Advise("Run %s there.", dockerCommand("start"))}
	}
}

// productsOf names the products that a source of a kind accepts. MariaDB and MySQL can stand for each other.
func productsOf(kind source.Kind) string {
	if kind.StandsFor(source.MySQL) {
		return "MariaDB or MySQL"
	}
	return kind.Title()
}

// containerTrouble returns what a failed script found wrong with a database's container, or the zero value. seen contains the KEY=VALUE
// lines that the script printed. The value of `container` has the form "STATE KIND NAME", such as "paused mariadb shop-db-1".
func containerTrouble(seen map[string]string) blocker {
	words := strings.Fields(seen["container"])
	if len(words) != 3 || !source.IsContainerName(words[2]) {
		return blocker{}
	}

	state := containerState(words[0])
	server := source.Part{Kind: source.Kind(words[1]), Server: source.ServerIn(words[2])}
	return state.blocker(server, seen["why"])
}

// offerNeighbors lists the containers that run on the host, as a hint if the server's own container doesn't exist.
func (s server) offerNeighbors() model.Advice {
	if len(s.neighbors) == 0 {
		return model.Advice{}
	}
	return model.Advise("These containers run there: %s.", prose.List(slices.Sorted(slices.Values(s.neighbors))))
}

var (
	// taskOfSwarm matches the end of the name of a Docker Swarm container, which changes at each deployment.
	taskOfSwarm = regexp.MustCompile(`\.\w+\.[a-z0-9]{25}$`)
	// shortID matches what the scripts print of a container that Docker doesn't know, such as one of podman.
	shortID = regexp.MustCompile(`^[0-9a-f]{12}$`)
)

// isLastingName reports whether a source could find a container by this name tomorrow.
func isLastingName(name string) bool {
	return source.IsContainerName(name) && !taskOfSwarm.MatchString(name) && !shortID.MatchString(name)
}
