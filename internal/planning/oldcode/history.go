package oldcode

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/planning/probe"
)

// katoCommand is an entry of kato's history, reduced to what says which roles it restarted.
type katoCommand struct {
	words []string // words is the command line without "kato" and the options.
	node  string   // node is the node that the command works on, or "" for all nodes.
}

// onlyPrepares matches an upgrade that changes no version.
var onlyPrepares = regexp.MustCompile(`--(status|download-only|prepare)`)

// readCommand parses the command line of an entry of kato's history into its words and the node that it works on.
func readCommand(entry kato.Action) katoCommand {
	var command katoCommand
	fields := strings.Fields(entry.Command)
	isForAllNodes := false

	// The first field is "kato". An option may take the following field as its value.
	for i := 1; i < len(fields); i++ {
		field := fields[i]
		if ip, ok := strings.CutPrefix(field, "--node="); ok && kato.IsIP(ip) {
			command.node = ip
			continue
		}

		isNodeOption := field == "--node" || field == "-n"
		isFollowedByIP := i+1 < len(fields) && kato.IsIP(fields[i+1])
		switch {
		case isNodeOption && isFollowedByIP:
			i++
			command.node = fields[i]
		case field == "--local", field == "--only-this-node":
			command.node = entry.Node
		case field == "--all", field == "-a", field == "--cluster":
			isForAllNodes = true
		case !strings.HasPrefix(field, "-"):
			command.words = append(command.words, field)
		}
	}

	// Without --node, kato restarts, stops or removes the roles of the node on which it runs.
	namesNoNode := !isForAllNodes && command.node == ""
	if namesNoNode && command.is("restart", "stop", "role") && kato.IsIP(entry.Node) {
		command.node = entry.Node
	}
	return command
}

// is reports whether the command's first word is one of the words.
func (k katoCommand) is(words ...string) bool {
	return len(k.words) > 0 && slices.Contains(words, k.words[0])
}

// tracker follows kato's history and keeps the roles that still run the code from before a patch.
type tracker struct {
	core  string // core is the address of the core in kato's history.
	roles []model.RoleOnNode
}

// follow takes the next entry of kato's history, and updates the list of the roles that still run the code from before a patch.
// If the entry's command succeeded, follow drops the roles whose processes that command ended, for example by a restart.
func (t *tracker) follow(entry kato.Action) {
	if !strings.EqualFold(entry.Status, "succeeded") {
		return
	}

	command := readCommand(entry)
	// A command on a node other than the core can only affect that node.
	mayAffect := func(role model.RoleOnNode) bool {
		return entry.Node == "" || entry.Node == t.core || entry.Node == role.Node
	}
	switch {
	case command.stopsRoles():
		t.roles = slices.DeleteFunc(t.roles, func(role model.RoleOnNode) bool { return mayAffect(role) && command.includesRole(role) })
	case command.restartsAllRoles(entry.Command):
		t.roles = slices.DeleteFunc(t.roles, func(role model.RoleOnNode) bool { return mayAffect(role) && command.touches(role.Node) })
	}
}

// stopsRoles reports whether the command restarts, stops or removes roles.
func (k katoCommand) stopsRoles() bool {
	removesRoles := len(k.words) > 2 && k.words[0] == "role" && k.words[1] == "remove"
	return removesRoles || k.is("restart", "stop")
}

// restartsAllRoles reports whether the command is an import or a real upgrade, each of which restarts all roles.
// line is the whole command line, whose options show whether an upgrade only prepares.
func (k katoCommand) restartsAllRoles(line string) bool {
	if len(k.words) < 2 {
		return false
	}

	isRealUpgrade := k.words[1] == "upgrade" && !onlyPrepares.MatchString(line)
	return isRealUpgrade || k.words[1] == "import"
}

// touches reports whether the command works on a node.
func (k katoCommand) touches(node string) bool { return k.node == "" || k.node == node }

// includesRole reports whether a restart or a stop includes a role on a node. A command without arguments includes all roles.
func (k katoCommand) includesRole(role model.RoleOnNode) bool {
	if !k.touches(role.Node) {
		return false
	}
	return len(k.words) == 1 || slices.Contains(probe.ExpandGroups(k.words[1:]), role.Role)
}
