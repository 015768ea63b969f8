//go:build full

package stacks

import (
	"testing"

	"alsbot/internal/runs"
	"alsbot/test/system/hostbed"
)

// editedStack is a stack whose files somebody edits after `up`.
type editedStack struct {
	// service has more keys of the service app, and rest has the remainder of the Compose file.
	name, service, rest string
	// edit is a script that runs in the stack's folder.
	edit string
}

var editedStacks = []editedStack{
	{name: "file", service: "environment: {A: old}", edit: "sed -i s/old/new/ compose.yaml"},
	{name: "dotenv", service: `environment: {A: "$VALUE"}`, edit: "sed -i s/old/new/ .env"},
	{name: "envfile", service: "env_file: app.env", edit: "sed -i s/old/new/ app.env"},
	{name: "volume", service: `volumes: ["aa:/a", "bb:/b"]`, rest: "volumes: {aa: {name: one}, bb: {name: two}}",
		edit: "sed -i 's/name: two/name: one/; s/name: one/name: two/' compose.yaml"},
	{name: "network", rest: "networks: {default: {name: old}}", edit: "sed -i s/old/new/ compose.yaml"},
	{name: "secret", service: "secrets: [a]", rest: "secrets: {a: {file: ./app.env}}", edit: "sed -i s/app.env/.env/ compose.yaml"},
	{name: "inline", service: "configs: [a]", rest: "configs: {a: {content: old}}", edit: "sed -i s/old/new/ compose.yaml"},
	{name: "removed", rest: `  other: {image: "REGISTRY/removed:1"}`, edit: "sed -i /other/d compose.yaml"},
}

// start starts the stack with an image of its own, and with two env files that contain a secret.
func (e editedStack) start(s site) {
	s.t.Helper()
	s.release("1", e.name)
	s.shell("/srv/"+e.name, "echo VALUE=old-"+hostbed.StackSecret+" | tee .env >app.env")
	s.start(s.web1, "root", e.name, "services:\n  app: {image: \"REGISTRY/"+e.name+":1\", "+e.service+"}\n"+e.rest)
	s.release("2", e.name)
}

func TestNoEditIsDeployed(t *testing.T) {
	onEachDocker(t, options{cluster: gatedRoll}, func(s site, o options) {
		refused := editedStacks
		// An update goes past these edits, and leaves them out.
		ignored := []editedStack{
			{name: "replicas", service: "deploy: {replicas: 1}", edit: "sed -i 's/replicas: 1/replicas: 3/' compose.yaml"},
			{name: "renamed", edit: "echo COMPOSE_PROJECT_NAME=other >>.env"},
		}

		// Only later versions of Compose replace a network whose options were edited.
		subnet := editedStack{name: "options", rest: "networks: {default: {internal: false}}", edit: "sed -i s/false/true/ compose.yaml"}
		if o.compose == currentCompose {
			refused = append([]editedStack{subnet}, refused...)
		} else {
			ignored = append(ignored, subnet)
		}

		all := append(ignored[:len(ignored):len(ignored)], refused...)
		before := map[string]string{}
		for _, e := range all {
			e.start(s)
			before[e.name] = s.containerIDs(e.name)
		}
		networks := s.web1.Run("docker network ls -q")

		s.Ends(s.beforeTurn("stacks update @web", func() {
			for _, e := range all {
				s.shell("/srv/"+e.name, e.edit)
			}
		}), runs.Failed, "no longer describe")

		for _, e := range ignored {
			s.wantContainers(e.name, "app running 2")
		}
		s.wantContainers("other", "")

		again := s.End(s.Ask("stacks update @web"))
		for _, e := range refused {
			if s.containerIDs(e.name) != before[e.name] {
				s.t.Errorf("the edited stack %s was recreated", e.name)
			}
		}
		if s.web1.Run("docker network ls -q") != networks {
			s.t.Error("the networks have changed")
		}

		for _, e := range refused {
			s.web1.Run(s.adviceFor(again, e.name))
		}
		s.doApproved("stacks update @web", runs.Succeeded)
		for _, e := range refused {
			s.wantContainers(e.name, "app running 2")
		}

		s.wantUnseen(hostbed.StackSecret)
	})
}
