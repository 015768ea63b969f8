package hostbed

import (
	_ "embed"
	"strings"
)

//go:embed stacks.sh
var stacksScript string

// StackSecret is in every password of the stacks.
const StackSecret = "env7Kq"

// AddCompose gives a node of NewContainers a version of Docker Compose from conda-forge, and the images that StartStacks needs.
func (n *Node) AddCompose(version string) {
	n.bed.t.Helper()
	n.AddComposeProgram(version)
	n.BuildImage("postgres:15")
	n.BuildImage("mariadb:10.11")
	n.AddApplication()
}

// AddComposeProgram is AddCompose without the images.
func (n *Node) AddComposeProgram(version string) {
	n.bed.t.Helper()
	n.AddPrograms("compose"+version, "docker-compose="+version)
	n.Run(`mkdir -p /usr/libexec/docker/cli-plugins; ln -s "/opt/compose$1/bin/docker-compose" /usr/libexec/docker/cli-plugins/`, version)
}

// AddApplication gives a node of NewContainers the image app, whose containers only sleep.
func (n *Node) AddApplication() {
	n.bed.t.Helper()
	n.Run(stacksScript, "image")
}

// StartStacks starts five stacks with data, in the layouts of well-known applications. stacks.sh describes them.
func (n *Node) StartStacks() {
	n.bed.t.Helper()
	n.Run(stacksScript, "start", StackSecret)
	n.AwaitStacks()
	n.Run(stacksScript, "fill")
}

// AwaitStacks returns when the database servers of those stacks run.
func (n *Node) AwaitStacks() {
	n.bed.t.Helper()
	for _, name := range strings.Fields(n.Run(`docker ps --format '{{.Names}}' -f name=-db-`)) {
		n.AwaitDatabase(name)
	}
}

// DataOfStacks returns what the applications of those stacks see: their variables, their files with owners and modes, and their rows.
func (n *Node) DataOfStacks() string {
	n.bed.t.Helper()
	return n.Run(stacksScript, "read")
}
