// Package monitor has the operations that look for monitoring agents, install the agent of New Relic, and print a config for
// Nagios.
package monitor

import (
	_ "embed" // The directive go:embed needs this import.
	"fmt"

	"alsbot/internal/kernel"
	"alsbot/internal/printed"
	"alsbot/internal/probe"
	"alsbot/internal/prose"
)

const familyMonitor = "monitor"

//go:embed node/monitor_probe.sh
var monitorProbe string

// NagiosChecks lists the checks of `alsbot nagios CHECK` that the Nagios
// configuration calls.
var NagiosChecks = []string{"backup", "patches", "roles", "alsbot"}

var stepAgents = kernel.StepID{Key: "agents", Label: "look for monitoring agents"}

// Status is the operation `monitor status`, which shows the monitoring agents of each node.
var Status = kernel.Operation{
	Name: "monitor status", Family: familyMonitor, Effect: kernel.FixedEffect(kernel.Read), Survey: true, Agent: true,
	Summary: "show which monitoring agents run on which node",
	Listing: kernel.Listing{Topic: kernel.TopicSetup, Rank: 100, Text: "which agents are running"},
	Example: "monitor status @prod",
	Plan: probe.PlanOnEveryNode(stepAgents, func(c kernel.Cluster) []string {
		return kernel.Script(monitorProbe, "alsbot-agents", c.Agent.Process)
	}),
	Judge: probe.JudgeEveryNode(stepAgents, agentsRow, "have no monitoring agent"),
}

// agentsRow returns the monitoring agents that run on a node. A node without any needs attention.
func agentsRow(output []byte) (text string, healthy bool) {
	agents, said := kernel.KeyValues(output)["agents"]
	if said && agents == "" {
		return "none", false
	}
	return printed.Printable(agents, 120), true
}

// Nagios is the operation `monitor nagios`, which prints a Nagios configuration for the cluster.
var Nagios = kernel.Operation{
	Name: "monitor nagios", Family: familyMonitor, Effect: kernel.FixedEffect(kernel.Read), Survey: true,
	Summary: "print a Nagios configuration for this cluster",
	Listing: kernel.Listing{Topic: kernel.TopicSetup, Rank: 120, Text: "print a Nagios config"},
	Detail: "The configuration groups the nodes by role, and checks each node's free disk, load and SSH. " +
		"It also has alsbot's own checks of backups, patches and roles.",
	Example: "monitor nagios @prod",
	Plan: func(r kernel.Request, c kernel.Cluster, _ kernel.Results) (kernel.Plan, error) {
		// A node that is named only "the core" has no address that Nagios could check.
		if len(c.NodeNames()) == 0 || c.Nodes[0].IP == kernel.Core {
			return kernel.Plan{}, kernel.Refuse(kernel.Advise("To check, type %s.", c.Command("nodes")), "alsbot doesn't know the cluster's nodes")
		}
		// The plan has no steps, because the survey of the cluster has found all that is needed.
		return kernel.NewReadPlan(r), nil
	},
	Judge: func(_ kernel.Request, c kernel.Cluster, _ kernel.Plan, _ kernel.Results) kernel.Verdict {
		return kernel.Verdict{Outcome: kernel.Succeeded, Whole: true, Report: nagios(c),
			Summary: fmt.Sprintf("A Nagios configuration for %s of %s.", prose.Count(len(c.Nodes), "node"), c.Name)}
	},
}
