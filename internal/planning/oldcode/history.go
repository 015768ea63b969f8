package oldcode

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
)

// katoCommand is an entry of kato's history, reduced to what says which roles it has restarted.
type katoCommand struct {
	words []string // words is the command line without "kato" and the options.
	node  string   // node is the node that the command works on, or "" for all nodes.
}

// onlyPrepares matches an upgrade that changes no version.
var onlyPrepares = regexp.MustCompile(`--(status|download-only|prepare)`)

// readCommand parses the command line of an entry of kato's history into its words and the node that it works on.
func readCommand(a kato.Action) katoCommand {
	var command katoCommand
	fields := strings.Fields(a.Command)
	all := false
	for i := 1; i < len(fields); i++ {
		if ip, ok := strings.CutPrefix(fields[i], "--node="); ok && kato.IsIP(ip) {
			command.node = ip
			continue
		}

		next := ""
		if i+1 < len(fields) {
			next = fields[i+1]
		}

		switch w := fields[i]; {
		case (w == "--node" || w == "-n") && kato.IsIP(next):
			command.node = next
			i++
		case w == "--local", w == "--only-this-node":
			command.node = a.Node
		case w == "--all", w == "-a", w == "--cluster":
			all = true
		case !strings.HasPrefix(w, "-"):
			command.words = append(command.words, w)
		}
	}

	// Without --node, kato restarts, stops or removes the roles of the node on which it
	// runs.
	if !all && command.node == "" && command.is("restart", "stop", "role") && kato.IsIP(a.Node) {
		command.node = a.Node
	}
	return command
}

// is reports whether the command's first word is one of the words.
func (k katoCommand) is(words ...string) bool {
	return len(k.words) > 0 && slices.Contains(words, k.words[0])
}

// oldCode follows kato's history and keeps the roles that still run the code
// from before a patch.
type oldCode struct {
	core  string // core is the address of the core in kato's history.
	roles []model.RoleOnNode
}

// follow takes the next entry of the history into account.
func (o *oldCode) follow(a kato.Action) {
	command := readCommand(a)
	// A command on a node other than the core can only affect that node.
	mayAffect := func(p model.RoleOnNode) bool { return a.Node == "" || a.Node == o.core || a.Node == p.Node }
	switch {
	case !strings.EqualFold(a.Status, "succeeded"):
	case command.is("restart", "stop"), len(command.words) > 2 && command.is("role") && command.words[1] == "remove":
		o.roles = slices.DeleteFunc(o.roles, func(p model.RoleOnNode) bool { return mayAffect(p) && command.includesRole(p) })
	// An import or an upgrade restarts all roles.
	case len(command.words) > 1 && (command.words[1] == "import" || command.words[1] == "upgrade" && !onlyPrepares.MatchString(a.Command)):
		o.roles = slices.DeleteFunc(o.roles, func(p model.RoleOnNode) bool { return mayAffect(p) && command.touches(p.Node) })
	}
}

// touches reports whether the command works on a node.
func (k katoCommand) touches(node string) bool { return k.node == "" || k.node == node }

// includesRole reports whether a restart or a stop includes a role on a node.
func (k katoCommand) includesRole(p model.RoleOnNode) bool {
	return k.touches(p.Node) && (len(k.words) == 1 || slices.Contains(probe.ExpandGroups(k.words[1:]), p.Role))
}
