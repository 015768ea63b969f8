//go:build full

package stacks

import (
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// This file has what the tests of bad days and of bad input share. Each of them puts many stacks on one host.

// gatedRoll lets a test act between the last plan of a run and its turn: the drain waits as long as the host has /tmp/gate.
const gatedRoll = `roll:
  drain: [{name: wait, run: [sh, -c, "while [ -e /tmp/gate ]; do touch /tmp/waiting; sleep 0.2; done"]}]
  undrain: [{name: go on, run: ["true"]}]
  observe: 2s
`

const undoesFailures = "os: {on_failure: undo}\n"

// onEachDocker runs a nightly test on three hosts, which together have both versions of Docker, of Compose and of the image store.
func onEachDocker(t *testing.T, o options, test func(s site, o options)) {
	t.Helper()
	sweep.Nightly(t)
	t.Parallel()

	old, current, containerd := o, o, o
	old.suite = "bookworm"
	current.suite, current.compose = "trixie", currentCompose
	containerd.containerd = true

	for name, variant := range map[string]options{"old": old, "current": current, "containerd": containerd} {
		t.Run(name, func(t *testing.T) { test(newSite(t, variant), variant) })
	}
}

// release publishes a version of the tag 1 of some repositories.
func (s site) release(version string, repositories ...string) {
	s.t.Helper()
	for _, repository := range repositories {
		s.registry.Publish(repository+":1", hostbed.Image{Version: version})
	}
}

// startPlain starts a stack of root's with the service app, whose image is the tag 1 of a repository.
func (s site) startPlain(name, repository string) hostbed.Stack {
	s.t.Helper()
	return s.start(s.web1, "root", name, `services: {app: {image: "REGISTRY/`+repository+`:1", network_mode: none}}`)
}

// shell runs a script as root in a folder of web1. The registry's address replaces each REGISTRY.
func (s site) shell(folder, script string) string {
	s.t.Helper()
	return s.web1.Run(`mkdir -p "$1"; cd "$1"; `+strings.ReplaceAll(script, "REGISTRY", s.registry.Address), folder)
}

// beforeTurn has a command approved, and calls meanwhile when the run has made its last plan. It returns the run's ID.
func (s site) beforeTurn(command string, meanwhile func()) string {
	s.t.Helper()
	s.web1.Run("rm -f /tmp/waiting; touch /tmp/gate")
	id := s.Approve(s.Ask(command))
	if r := s.Until(id, func(runs.Run) bool { return s.web1.Has("/tmp/waiting") }); r.State.Final() {
		s.t.Fatalf("%s has ended before its turn: %s", command, hostbot.Words(r))
	}

	meanwhile()
	s.web1.Run("rm /tmp/gate")
	return id
}

// breaksAndIsUndone runs an update that has to fail, and to be undone without a person. It returns what alsbot says in the end.
func (s site) breaksAndIsUndone(command string) (update runs.Run, words string) {
	s.t.Helper()
	update = s.doApproved(command, runs.Failed)
	s.Await("the end of the undo", func() bool {
		update = s.End(update.ID)
		return !update.Repair.InProgress()
	})

	if !update.Repair.Works {
		s.t.Fatalf("the update wasn't undone: %+v", update.Rechecked)
	}
	s.t.Log(update.Rechecked.Text)
	return update, update.Rechecked.Text
}

// containerStates returns a line for each container of a stack on web1, with its service, its state and the version of its image.
func (s site) containerStates(stack string) string {
	s.t.Helper()
	const format = `{{index .Config.Labels "com.docker.compose.service"}} {{.State.Status}} ` +
		`{{index .Config.Labels "org.opencontainers.image.version"}}`
	listed := s.web1.Run(`docker ps -aq -f "label=com.docker.compose.project=$1" | xargs -r docker inspect -f "$2" | sort`, stack, format)
	return strings.ReplaceAll(listed, "\n", ", ")
}

// wantContainers compares the containers of a stack with a list such as "app running 2, db exited 1".
func (s site) wantContainers(stack, want string) {
	s.t.Helper()
	if got := s.containerStates(stack); got != want {
		s.t.Errorf("the stack %s has %q, and should have %q", stack, got, want)
	}
}

// containerIDs returns the IDs of a stack's containers on web1.
func (s site) containerIDs(stack string) string {
	s.t.Helper()
	return s.web1.Run(`docker ps -aq -f "label=com.docker.compose.project=$1" | sort`, stack)
}

// imageID returns the ID of the image that the tag 1 of a repository names on web1.
func (s site) imageID(repository string) string {
	s.t.Helper()
	return s.web1.Run(`docker image inspect -f '{{.Id}}' "$1"`, s.registry.Name(repository+":1"))
}

// adviceFor returns the command that the findings of a run advise for a stack.
func (s site) adviceFor(r runs.Run, stack string) string {
	s.t.Helper()
	command := regexp.MustCompile("`(sudo [^`]*)`")
	for _, f := range r.Plan.Findings {
		if match := command.FindStringSubmatch(f.Fix.Text); match != nil && strings.Contains(f.Text, " "+stack+" ") {
			return match[1]
		}
	}

	s.t.Fatalf("alsbot advises no command for %s: %s", stack, hostbot.Words(r))
	return ""
}

// wantUnseen checks that some secrets are in no message and no file of alsbot, and not in the host's journal.
func (s site) wantUnseen(secrets ...string) {
	s.t.Helper()
	journal := s.web1.Run("journalctl --no-pager --all")
	for _, secret := range secrets {
		if places := s.Having(secret); len(places) > 0 {
			s.t.Errorf("%s is in %q", secret, places)
		}
		if strings.Contains(journal, secret) {
			s.t.Errorf("%s is in the host's journal", secret)
		}
	}
}
