package node

import (
	"slices"
	"strings"
)

// No transcript exists of most of kato's answers, so the simulator had to invent their layouts. This file has a second
// invention for each of them: other headings, words, order and blanks, and a history that is of no use. alsbot has to work
// with both, which shows that it depends on neither. What has a real sample, or a shape in the product's source, is the
// same in both styles: the records of `patch status`, `config get`, `process list --json` and the lines of kato.log.

// foreignLines has the foreign style's words for single lines, by the format of the usual style.
var foreignLines = map[string]string{
	"No updates available to be installed.":              "Your system is up to date.",
	"%s  installed on: %s":                               "%[1]s  state: applied",
	"Patch '%s' is already installed.":                   "%s was applied earlier",
	"Patch '%s' not found.":                              "unknown update: %s",
	"Export complete: %s":                                "Saved as %s",
	"Import complete.":                                   "All finished. Have a nice day!",
	"The following apps could not be redeployed:":        "Apps which failed to come back:",
	"No upgrade in progress.":                            "sentinel: idle",
	"Upgrade complete.":                                  "sentinel: finished",
	"%s  complete  %s -> %s":                             "%[1]s upgraded (%[3]s, was %[2]s)",
	"%s  %s (%s)":                                        "[%[1]s] %[3]s: %[2]s",
	"%s  %s":                                             "[%s] %s",
	"%-43s %s":                                           "[%[2]s] %[1]s",
	"%d tests run, %d failed":                            "Checks: %d. Problems: %d.",
	"Report written to %s":                               "See %s",
	"assigned roles:":                                    "== Enabled ==",
	"available roles:":                                   "== Disabled ==",
	"No newer version is available: nothing to upgrade.": "This system is already up to date.",
}

// foreignVerbs are the words with which the foreign style names what kato is doing.
var foreignVerbs = strings.NewReplacer("Installing patch", "Applying update", "Reverting patch", "Backing out update",
	"role ", "", "restarting", "bounce", "stopping", "down", "starting", "up", "importing", "load", "exporting", "dump",
	"redeploying", "push", "...", "")

// foreignTask returns the text of a task before its result.
func foreignTask(what string) string {
	if node, rest, named := strings.Cut(what, ": "); named {
		what = rest + " @" + node
	}
	return "\t* " + foreignVerbs.Replace(what) + "\t"
}

// foreignStatus prints a table by role, with the last node first, and without the role base.
func (k *kato) foreignStatus(all map[string]map[string]string) {
	words := map[string]string{"RUNNING": "up", "STOPPED": "down", "STARTING": "coming up", "FATAL": "broken", "UNREACHABLE": "?"}
	k.out.line("Cluster overview")
	k.out.line("")
	k.out.line("ROLE\t| STATE\t| WHERE")
	for _, r := range allRoles()[1:] {
		for _, ip := range slices.Backward(k.s.with(r.name)) {
			k.out.line("%s\t| %s\t| %s", r.name, words[all[ip][r.name]], ip)
		}
	}
}

// foreignNodes prints a block for each node, the last one first, and without the role base.
func (k *kato) foreignNodes() {
	k.out.line("Members of this cluster")
	for _, ip := range slices.Backward(k.s.ips()) {
		k.out.line("")
		k.out.line("* host %s", ip)
		k.out.line("\truns: %s", strings.Join(slices.DeleteFunc(k.s.Nodes[ip].roles(), func(r string) bool { return r == "base" }), " / "))
	}
}

// foreignProcesses prints the list of processes. Its JSON has only the three states that the product's source gives to an
// assigned process, and a node that doesn't answer ends it with the product's own message.
func (k *kato) foreignProcesses(nodes []string, result map[string]map[string]string) int {
	for _, ip := range nodes {
		for p, state := range result[ip] {
			switch state {
			case "UNREACHABLE":
				return k.fail("Could determine proceses status on %s. Connection refused - connect(2)", ip)
			case "FATAL":
				result[ip][p] = "STOPPED"
			}
		}
	}
	if k.has("json") {
		k.out.json(result)
		return 0
	}
	for _, ip := range slices.Backward(nodes) {
		order, _ := k.processes(ip, nil)
		for _, p := range order {
			if state, listed := result[ip][p]; listed {
				k.out.line("[%s]\t%s@%s", strings.ToLower(state), p, ip)
			}
		}
	}
	return 0
}

// foreignHistory prints the commands without time, node or result, whether or not JSON was asked for.
func (k *kato) foreignHistory(events []Event) {
	k.out.line("Recent activity")
	for _, e := range slices.Backward(events) {
		k.out.line("\t%s", e.Command)
	}
}

// foreignPatchJSON prints an array, as the product's source suggests, of objects with other keys.
func (k *kato) foreignPatchJSON(list []listed) {
	objects := []map[string]any{}
	for _, p := range list {
		objects = append(objects, map[string]any{"patch": p.Name, "title": p.Description, "applied": len(p.missing) == 0})
	}
	k.out.json(objects)
}
