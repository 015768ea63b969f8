package osupdates

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/prose"
)

// This file forecasts for approvers which restarts and reboots a patch will cause. The forecast binds nothing: each host decides in
// its turn.

var stepForecast = model.StepID{Key: "os-forecast", Label: "find the services that use the packages"}

// maxForecasts is how many hosts are asked for a forecast. Hosts with the same roles and updates share an answer.
const maxForecasts = 12

// ForecastProbes returns the probes that ask hosts which services use the packages that `os patch` would install, so that approvers
// learn which restarts to expect. They run only if somebody is going to read the plan. rs contains apt's answers for that plan.
func ForecastProbes(r model.Request, c model.Cluster, rs model.Results) (steps []model.Step) {
	if !IsPatch(r) || !c.IsHosts() {
		return nil
	}
	// Only a run's first plan gets a forecast.
	if _, bound := boundWork(c); bound {
		return nil
	}

	results := resultsOf(rs, stepRead)
	asked := map[string]bool{}
	for _, host := range c.NodeNames() {
		packages := apt.ReadUpdates(results[host]).Plan
		key := forecastKey(c, host, packages)
		needsForecast := len(packages) > 0 && !asked[key]
		if !needsForecast || len(steps) >= maxForecasts {
			continue
		}

		asked[key] = true
		limits := apt.Limits{Never: roll.NeverRestarted(c, host), Exclude: exclusionsOf(c, host), Only: namesOfPackages(packages)}
		steps = append(steps, stepForecast.Probe(host, apt.ForecastCommand(limits)).Tolerated().WithLimit(model.ProbeLimit))
	}

	return steps
}

// forecastKey returns a key that is the same for the hosts that share a forecast, because they have the same roles and get the same
// packages. In a small cluster, each host has its own key.
func forecastKey(c model.Cluster, host string, packages []apt.Package) string {
	if len(c.Nodes) <= maxForecasts {
		return host
	}
	n, _ := c.Node(host)
	return fmt.Sprint(n.Roles, namesOfPackages(packages))
}

func namesOfPackages(packages []apt.Package) (names []string) {
	for _, p := range packages {
		names = append(names, p.Name)
	}
	return names
}

// containsPackage reports whether one of the packages has the given name.
func containsPackage(packages []apt.Package, name string) bool {
	return slices.ContainsFunc(packages, func(p apt.Package) bool { return p.Name == name })
}

// expectation is what a patch will probably interrupt.
type expectation struct {
	reboots  []string // reboots contains the nodes that will reboot.
	causes   []string // causes contains the packages or services that make those reboots necessary.
	services []string // services contains the services that will restart on the other nodes.
	// isComplete is true if the services of every host are known.
	isComplete bool
}

// expect forecasts which nodes a plan will reboot, and which services it will restart. rs contains the results of ForecastProbes.
func expect(r model.Request, c model.Cluster, p model.Plan, w work, nodes []node, rs model.Results) expectation {
	forecasts := map[string]apt.OldCode{}
	for host, res := range resultsOf(rs, stepForecast) {
		forecasts[forecastKey(c, host, w[host])] = apt.ReadUpdates(res).OldCode
	}

	mayReboot, _, _ := rebootsOf(p)
	e := expectation{isComplete: c.IsHosts()}
	for _, n := range nodes {
		packages, hasTurn := w[n.listedName]
		if !hasTurn || slices.Contains(p.Roll.LeftOut, n.listedName) {
			continue
		}

		forecast := forecasts[forecastKey(c, n.listedName, packages)]
		isKnown := forecast.Inspected && forecast.Unknown == ""
		if len(packages) > 0 && !isKnown {
			e.isComplete = false
		}

		causes := rebootCauses(r, c, n, packages, forecast)
		if len(causes) > 0 && slices.Contains(mayReboot, n.name()) {
			e.reboots = append(e.reboots, n.name())
			e.causes = append(e.causes, causes...)
			continue
		}

		e.services = append(e.services, forecast.Names(apt.Restartable)...)
		if finishesEarlierUpdates(r, c, n) {
			e.services = append(e.services, n.restartable()...)
		}
	}

	return e
}

// rebootCauses predicts why a node will need a reboot once it has the given packages, such as "the kernel". forecast lists the
// services that will run replaced files then. It returns nothing if a service or a mount wouldn't come back, because alsbot doesn't
// reboot such a node.
func rebootCauses(r model.Request, c model.Cluster, n node, packages []apt.Package, forecast apt.OldCode) (causes []string) {
	if len(n.rebootBlockers()) > 0 {
		return nil
	}

	for _, name := range namesOfPackages(packages) {
		if !apt.AsksForReboot(name) {
			continue
		}
		if strings.HasPrefix(name, "linux-image-") {
			name = "the kernel"
		}
		causes = append(causes, name)
	}

	if len(causes) == 0 {
		causes = forecast.Names(apt.NeedsReboot)
	}
	if len(causes) > 0 {
		return causes
	}

	mayRebootNow := len(packages) > 0 || finishesEarlierUpdates(r, c, n)
	if mayRebootNow && rebootHelps(c, n) {
		return []string{"an earlier update"}
	}
	return nil
}

// sentence describes the expected reboots and restarts for approvers. It returns "" if too little is known.
func (e expectation) sentence(c model.Cluster) string {
	restarts := "a restart of " + series(e.services)
	reboots := prose.Count(len(e.reboots), "reboot") + ", for " + series(e.causes)
	expectsRestarts := len(e.services) > 0 && c.IsHosts()

	switch {
	case len(e.reboots) > 0 && expectsRestarts:
		return "Expect " + reboots + ", and " + restarts + "."
	case len(e.reboots) > 0:
		return "Expect " + reboots + "."
	case !c.IsHosts():
		return "Expect no reboot."
	// The services of some host are unknown.
	case !e.isComplete:
		return ""
	case expectsRestarts:
		return "Expect " + restarts + "."
	}

	return "Expect no restart."
}

// interruptions tells the approvers of `os patch` which restarts and reboots to expect (e), and then which ones their approval allows.
// The forecast is left out if too little is known, or if the nodes reboot in any case.
func interruptions(r model.Request, c model.Cluster, p model.Plan, e expectation) string {
	expected := e.sentence(c)
	names, certain, core := rebootsOf(p)
	rebootsForCertain := len(names) > 0 && certain
	if expected == "" || rebootsForCertain {
		return restartRule(r, c) + " " + outageRisk(c, p)
	}

	allowed := "A " + nounOf(c) + " reboots only if it asks for that."
	switch {
	case len(names) == 0:
		allowed = rebootRisk(c, p)
		if !c.IsHosts() {
			expected = ""
		}
	// The core is the main node of an ALS cluster.
	case core || len(c.Nodes) == 1:
		allowed += clusterIsDown(c)
	}

	// Some of the sentences may be empty, which would leave extra spaces.
	text := expected + " " + restartRule(r, c) + " " + allowed + " " + roll.Pace(p)
	return strings.Join(strings.Fields(text), " ")
}

// nounOf returns what messages call a machine of the cluster.
func nounOf(c model.Cluster) string {
	if c.IsHosts() {
		return "host"
	}
	return "node"
}
