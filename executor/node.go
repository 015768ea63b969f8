package executor

import (
	"crypto/rand"
	_ "embed"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
)

// These scripts are the node's side. They are not installed there: each call
// sends them.
var (
	//go:embed node/node.sh
	nodeScript string
	//go:embed node/runner.sh
	runnerScript string
	//go:embed node/child.sh
	childScript string
)

// maxLine is the longest command line that alsbot sends. Linux accepts 128 KiB
// in one argument, and a login shell's -c gets the line as one.
const maxLine = 100 << 10

// script returns a shell script without its comment lines, blank lines and indentation, which the node doesn't need.
func script(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if trimmed := strings.TrimSpace(line); trimmed != "" && trimmed[0] != '#' {
			b.WriteString(strings.TrimLeft(line, "\t"))
		}
	}
	return b.String()
}

// scripts contains the texts that the calls of one executor send.
type scripts struct {
	node          string
	runner, child string
}

func newScripts() scripts {
	return scripts{
		node:   script(nodeScript),
		runner: script(runnerScript),
		child:  script(childScript),
	}
}

// line returns the command line of one call to the node script, which manages alsbot's commands on a node. The line sets the script's
// arguments, and then contains the whole script. verb is the action, such as "cancel", and id names the command that it applies to.
// owner is the ID of this installation, and nonce marks the reply.
func (s scripts) line(verb string, t Target, owner, nonce, id string, args ...string) string {
	runsDirAndOwner := Quote([]string{t.RunsDir, owner})
	idAndArgs := Quote(append([]string{id}, args...))
	// verb and nonce need no quotes, because alsbot chooses them from letters and digits.
	return anyShell("set -- " + verb + " " + runsDirAndOwner + " " + nonce + " " + idAndArgs + "\n" + s.node)
}

// nonce returns a random text that marks the reply to one call. A command can't know the nonce, so its output never passes for a reply.
func nonce() string { return rand.Text() }

var idPattern = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,63}$`)

func validID(id string) bool { return idPattern.MatchString(id) }

// states maps the node's words to states.
var states = map[string]State{
	"none":     "none",
	"prepared": Prepared,
	"revoked":  Revoked,
	"running":  Running,
	"orphan":   Orphan,
	"finished": Finished,
	"notbegun": NotBegun,
	"lost":     Lost,
	"rebooted": Lost,
	"corrupt":  Lost,
}

// stateReason explains to people why a command has no exit status. state is the word with which the node reports the command, or
// "denied" if the node contradicts its earlier report that the command ran. The result is "" for a state that needs no explanation.
// runs_dir is the node's directory for the records of commands, and the wrapper is the script that starts a command and records its end.
func stateReason(state string) string {
	switch state {
	case "none":
		return "the node has no record of it: its runs_dir was emptied, or another host answers at this address"
	case "prepared":
		return "the node has no record that it began: its runs_dir was changed"
	case "rebooted":
		return "the node rebooted while it ran, so its exit status is gone"
	case "lost":
		return "the command no longer runs, and its result wasn't recorded: it was killed, or the node went down"
	case "corrupt":
		return "its record on the node is damaged"
	case "denied":
		return "the node has shown that it ran, and now says that it never began: its runs_dir was changed"
	case "notbegun":
		return "its wrapper ended before it began the command"
	}

	return ""
}

// refusalError turns a refusal of alsbot's script on the node, such as "space" for a full disk, into an error with advice for people.
// doing describes the call, as in "listing runs". runs_dir is the node's directory for the records of alsbot's commands.
func refusalError(t Target, doing string, r *refusal) *Error {
	e := &Error{Kind: Node, Node: t.Name, Doing: doing, Cause: r.text, Err: r}
	switch r.code {
	case "unsafe":
		e.Kind = Unsafe
		e.Cause = fmt.Sprintf("runs_dir %s isn't safe: %s", t.RunsDir, r.text)
		e.Next = "alsbot neither starts nor checks a command there until it is a directory of the login user with mode 0700, " +
			"that no one else can replace"
	case "space":
		e.Kind = Space
		e.Cause = "no room on the node's disk under runs_dir: " + r.text
		e.Next = "the command didn't start; make room on that filesystem, then try again"
	case "foreign":
		e.Kind = Foreign
		e.Cause = fmt.Sprintf("runs_dir %s belongs to another alsbot installation: %s", t.RunsDir, r.text)
		e.Next = "if the other one is gone, stop alsbot and run `alsbot recover`; if not, give this one another runs_dir"
		e.Commands = []string{"alsbot recover"}
	case "conflict":
		e.Kind = Conflict
		e.Next = "nothing started; try again with a new ID"
	case "write":
		e.Cause = "can't write under runs_dir: " + r.text
		e.Next = "check its owner, permissions and filesystem"
	case "busy":
		e.Next = "wait for it to end, or cancel it"
	}

	return e
}

// validRunsDir reports whether path may be a runs_dir, the node's directory for the records of alsbot's commands. It must be a clean
// path, absolute or relative to the home directory, without control characters and `..`. It must name a directory of its own, so
// neither the root nor the home directory.
func validRunsDir(path string) bool {
	for _, r := range path {
		if r < ' ' || r == 0x7f {
			return false
		}
	}

	namesOwnDirectory := path != "" && path != "/" && path != "."
	leavesHome := path == ".." || strings.HasPrefix(path, "../")
	return namesOwnDirectory && !leavesHome && path == filepath.Clean(path)
}
