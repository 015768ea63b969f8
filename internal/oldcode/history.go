package oldcode

import (
	"regexp"
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/internal/kernel"
	"alsbot/internal/probe"
)

// katoCommand is an entry of kato's history, reduced to what says which roles it has restarted.
type katoCommand struct {
	words []string // words is the command line without "kato" and the options.
	node  string   // node is the node that the command works on, or "" for all nodes.
}

// onlyPrepares matches an upgrade that changes no version.
var onlyPrepares = regexp.MustCompile(`--(status|download-only|prepare)`)

func readCommand(a kato.Action) katoCommand {
	var k katoCommand
	fields := strings.Fields(a.Command)
	all := false
	for i := 1; i < len(fields); i++ {
		if ip, ok := strings.CutPrefix(fields[i], "--node="); ok && kato.IsIP(ip) {
			k.node = ip
			continue
		}
		next := ""
		if i+1 < len(fields) {
			next = fields[i+1]
		}
		switch w := fields[i]; {
		case (w == "--node" || w == "-n") && kato.IsIP(next):
			k.node = next
			i++
		case w == "--local", w == "--only-this-node":
			k.node = a.Node
		case w == "--all", w == "-a", w == "--cluster":
			all = true
		case !strings.HasPrefix(w, "-"):
			k.words = append(k.words, w)
		}
	}
	// Without --node, kato restarts, stops or removes the roles of the node on which it
	// runs.
	if !all && k.node == "" && k.is("restart", "stop", "role") && kato.IsIP(a.Node) {
		k.node = a.Node
	}
	return k
}

// is reports whether the command's first word is one of the words.
func (k katoCommand) is(words ...string) bool {
	return len(k.words) > 0 && slices.Contains(words, k.words[0])
}

// oldCode follows kato's history and keeps the roles that still run the code
// from before a patch.
type oldCode struct {
	core  string // core is the address of the core in kato's history.
	roles []kernel.RoleOnNode
}

// follow takes the next entry of the history into account.
func (o *oldCode) follow(a kato.Action) {
	k := readCommand(a)
	// A command on a node other than the core can only affect that node.
	may := func(p kernel.RoleOnNode) bool { return a.Node == "" || a.Node == o.core || a.Node == p.Node }
	switch {
	case !strings.EqualFold(a.Status, "succeeded"):
	case k.is("restart", "stop"), len(k.words) > 2 && k.is("role") && k.words[1] == "remove":
		o.roles = slices.DeleteFunc(o.roles, func(p kernel.RoleOnNode) bool { return may(p) && k.includesRole(p) })
	// An import or an upgrade restarts all roles.
	case len(k.words) > 1 && (k.words[1] == "import" || k.words[1] == "upgrade" && !onlyPrepares.MatchString(a.Command)):
		o.roles = slices.DeleteFunc(o.roles, func(p kernel.RoleOnNode) bool { return may(p) && k.touches(p.Node) })
	}
}

// touches reports whether the command works on a node.
func (k katoCommand) touches(node string) bool { return k.node == "" || k.node == node }

// includesRole reports whether a restart or a stop includes a role on a node.
func (k katoCommand) includesRole(p kernel.RoleOnNode) bool {
	return k.touches(p.Node) && (len(k.words) == 1 || slices.Contains(probe.ExpandGroups(k.words[1:]), p.Role))
}
