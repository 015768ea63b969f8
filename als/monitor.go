package als

import (
	_ "embed" // the script that runs on a node
	"fmt"

	"alsbot/als/kato"
)

// Monitoring: which agents watch the nodes, and a Nagios configuration for the
// cluster.

const familyMonitor = "monitor"

//go:embed node/monitor_probe.sh
var monitorProbe string

// NagiosChecks lists the checks of `alsbot nagios CHECK` that the Nagios
// configuration calls.
var NagiosChecks = []string{"backup", "patches", "roles", "alsbot"}

var stepAgents = stepID{"agents", "look for monitoring agents"}

var opMonitorStatus = Operation{
	Name: "monitor status", Family: familyMonitor, Effect: always(Read), Survey: true, Agent: true,
	Summary: "show which monitoring agents run on which node",
	Listing: Listing{Topic: TopicSetup, Rank: 100, Text: "which agents are running"},
	Example: "monitor status @prod",
	Plan:    planOnEveryNode(stepAgents, func(c Cluster) []string { return script(monitorProbe, "alsbot-agents", c.Agent.Process) }),
	Judge:   judgeEveryNode(stepAgents, agentsRow, "have no monitoring agent"),
}

// agentsRow returns the monitoring agents that run on a node. A node without any needs attention.
func agentsRow(output []byte) (text string, healthy bool) {
	agents, said := keyValues(output)["agents"]
	if said && agents == "" {
		return "none", false
	}
	return kato.Printable(agents, 120), true
}

var opMonitorNagios = Operation{
	Name: "monitor nagios", Family: familyMonitor, Effect: always(Read), Survey: true,
	Summary: "print a Nagios configuration for this cluster",
	Listing: Listing{Topic: TopicSetup, Rank: 120, Text: "print a Nagios config"},
	Detail:  "Hosts by role, free disk, load and SSH of every node, and alsbot's own checks of backups, patches and roles.",
	Example: "monitor nagios @prod",
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		if len(c.ips()) == 0 || c.Nodes[0].IP == Core {
			return Plan{}, refuse(Advise("To check, type %s.", c.command("nodes")), "alsbot doesn't know the cluster's nodes")
		}
		return readPlan(r), nil // the survey found all that is needed
	},
	Judge: func(_ Request, c Cluster, _ Plan, _ Results) Verdict {
		return Verdict{Outcome: Succeeded, Whole: true, Report: nagios(c),
			Summary: fmt.Sprintf("A Nagios configuration for %s of %s.", count(len(c.Nodes), "node"), c.Name)}
	},
}
