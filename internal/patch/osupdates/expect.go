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

// This file tells approvers which restarts and reboots to expect. It is a forecast, and binds nothing: each host decides in its turn.

var stepForecast = model.StepID{Key: "os-forecast", Label: "find the services that use the packages"}

// maxForecasts is how many hosts are asked. Hosts with the same roles and updates share an answer.
const maxForecasts = 12

// ForecastProbes returns the reads that follow the checks of a first plan of `os patch`, if somebody is going to read that plan.
func ForecastProbes(r model.Request, c model.Cluster, rs model.Results) (steps []model.Step) {
	if _, bound := boundWork(c); !IsPatch(r) || !c.IsHosts() || bound {
		return nil
	}

	results := resultsOf(rs, stepRead)
	asked := map[string]bool{}
	for _, host := range c.NodeNames() {
		packages := apt.ReadUpdates(results[host]).Plan
		if kind := likeness(c, host, packages); len(packages) > 0 && !asked[kind] && len(steps) < maxForecasts {
			asked[kind] = true
			limits := apt.Limits{Never: roll.NeverRestarted(c, host), Exclude: exclusionsOf(c, host), Only: namesOfPackages(packages)}
			steps = append(steps, stepForecast.Probe(host, apt.ForecastCommand(limits)).Tolerated().WithLimit(model.ProbeLimit))
		}
	}

	return steps
}

// likeness is the same for the hosts that share a forecast. In a small cluster, each host has its own.
func likeness(c model.Cluster, host string, packages []apt.Package) string {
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

// expectation is what a patch will probably interrupt.
type expectation struct {
	reboots, causes, services []string
	// isWhole is true if the services of every host are known.
	isWhole bool
}

// expect makes the forecast for a plan.
func expect(r model.Request, c model.Cluster, p model.Plan, w work, nodes []node, rs model.Results) expectation {
	forecasts := map[string]apt.OldCode{}
	for host, res := range resultsOf(rs, stepForecast) {
		forecasts[likeness(c, host, w[host])] = apt.ReadUpdates(res).OldCode
	}

	mayReboot, _, _ := rebootsOf(p)
	e := expectation{isWhole: c.IsHosts()}
	for _, n := range nodes {
		packages, hasTurn := w[n.listedName]
		if !hasTurn || slices.Contains(p.Roll.LeftOut, n.listedName) {
			continue
		}

		after := forecasts[likeness(c, n.listedName, packages)]
		e.isWhole = e.isWhole && (len(packages) == 0 || after.Inspected && after.Unknown == "")
		services := after.Names(apt.Restartable)
		if finishes(r, c, n) {
			services = append(services, n.restartable()...)
		}

		if causes := rebootCauses(r, c, n, packages, after); len(causes) > 0 && slices.Contains(mayReboot, n.name()) {
			e.reboots, e.causes = append(e.reboots, n.name()), append(e.causes, causes...)
		} else {
			e.services = append(e.services, services...)
		}
	}

	return e
}

// rebootCauses returns the packages or the services for which a node is going to ask for a reboot.
func rebootCauses(r model.Request, c model.Cluster, n node, packages []apt.Package, after apt.OldCode) (causes []string) {
	if len(n.rebootBlockers()) > 0 {
		return nil
	}

	for _, name := range slices.DeleteFunc(namesOfPackages(packages), func(name string) bool { return !apt.AsksForReboot(name) }) {
		if strings.HasPrefix(name, "linux-image-") {
			name = "the kernel"
		}
		causes = append(causes, name)
	}

	if len(causes) == 0 {
		causes = after.Names(apt.NeedsReboot)
	}
	if len(causes) == 0 && rebootHelps(c, n) && (len(packages) > 0 || finishes(r, c, n)) {
		causes = []string{"an earlier update"}
	}

	return causes
}

// sentence returns "" if too little is known.
func (e expectation) sentence(c model.Cluster) string {
	restarts := "a restart of " + series(e.services)
	switch reboots := prose.Count(len(e.reboots), "reboot") + ", for " + series(e.causes); {
	case len(e.reboots) > 0 && len(e.services) > 0 && c.IsHosts():
		return "Expect " + reboots + ", and " + restarts + "."
	case len(e.reboots) > 0:
		return "Expect " + reboots + "."
	case !c.IsHosts():
		return "Expect no reboot."
	case !e.isWhole:
		return ""
	case len(e.services) > 0:
		return "Expect " + restarts + "."
	}

	return "Expect no restart."
}

// interruptions says what to expect of a patch, and then what its approval allows.
func interruptions(r model.Request, c model.Cluster, p model.Plan, e expectation) string {
	expected := e.sentence(c)
	names, certain, core := rebootsOf(p)
	if expected == "" || len(names) > 0 && certain {
		return restartRule(r, c) + " " + outageRisk(c, p)
	}

	allowed := "A " + nounOf(c) + " reboots only if it asks for that."
	switch {
	case len(names) == 0:
		allowed = rebootRisk(c, p)
		if !c.IsHosts() {
			expected = ""
		}
	case core || len(c.Nodes) == 1:
		allowed += clusterIsDown(c)
	}

	return strings.Join(strings.Fields(expected+" "+restartRule(r, c)+" "+allowed+" "+roll.Pace(p)), " ")
}

func nounOf(c model.Cluster) string {
	if c.IsHosts() {
		return "host"
	}
	return "node"
}
