// Package monitor contains the operations that find monitoring agents, install the agent of New Relic, and print a config for
// Nagios.
package monitor

import (
	_ "embed" // The directive go:embed needs this import.
	"fmt"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

const familyMonitor = "monitor"

var monitorProbe = nodescript.Load("als/monitor_probe.sh")

// NagiosChecks lists the checks of `alsbot nagios CHECK` that the Nagios
// configuration calls.
var NagiosChecks = []string{CheckHealth, CheckBackup, CheckPatches, CheckRoles, CheckOwn}

// The names of the checks that `alsbot nagios CHECK` takes.
const (
	CheckHealth  = "health"
	CheckBackup  = "backup"
	CheckPatches = "patches"
	CheckRoles   = "roles"
	CheckOwn     = "alsbot"
)

var stepAgents = model.StepID{Key: "agents", Label: "look for monitoring agents"}

// Status is the operation `monitor status`, which shows the monitoring agents of each node.
var Status = model.Operation{
	Name: "monitor status", Family: familyMonitor, Effect: model.FixedEffect(model.Read), Survey: true, Agent: true,
	Summary: "show which monitoring agents run on which node",
	Listing: model.HelpListing{Topic: model.TopicSetup, Rank: 100, Text: "which agents are running"},
	Example: "monitor status @prod",
	Plan: probe.PlanOnEveryNode(stepAgents, func(c model.Cluster) []string {
		return monitorProbe.Command(c.Agent.Process)
	}),
	Judge: probe.JudgeEveryNode(stepAgents, agentsRow, "have no monitoring agent"),
}

// agentsRow returns the monitoring agents that were found on a node, as text for its row in `monitor status`. Having none is unhealthy.
func agentsRow(output []byte) (text string, healthy bool) {
	agents, isReported := model.KeyValues(output)["agents"]
	if isReported && agents == "" {
		return "none", false
	}
	return printed.Printable(agents, 120), true
}

// Nagios is the operation `monitor nagios`, which prints a Nagios configuration for the cluster.
var Nagios = model.Operation{
	Name: "monitor nagios", Family: familyMonitor, Effect: model.FixedEffect(model.Read), Survey: true,
	Summary: "print a Nagios configuration for this cluster",
	Listing: model.HelpListing{Topic: model.TopicSetup, Rank: 120, Text: "print a Nagios config"},
	Detail: "The configuration groups the nodes by role, and checks each node's free disk, load and SSH. " +
		"It also has alsbot's own checks of backups, patches and roles.",
	Example: "monitor nagios @prod",
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		// A node that is named only "the core" has no address that Nagios could check.
		if len(c.NodeNames()) == 0 || c.Nodes[0].IP == model.Core {
			return model.Plan{}, model.Refuse(model.Advise("To check, type %s.", c.Command("nodes")), "alsbot doesn't know the cluster's nodes")
		}
		// The plan has no steps, because the survey of the cluster already found all that is needed.
		return model.NewReadPlan(r), nil
	},
	Judge: func(_ model.Request, c model.Cluster, _ model.Plan, _ model.Results) model.Verdict {
		return model.Verdict{Outcome: model.Succeeded, Whole: true, Report: nagios(c),
			Summary: fmt.Sprintf("A Nagios configuration for %s of %s.", prose.Count(len(c.Nodes), "node"), c.Name)}
	},
}
