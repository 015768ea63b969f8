package status

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/patch/roll"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file contains `status` for plain hosts: contact with each host, its services, and the checks of the config's roll.healthy.

var stepHealthy = model.StepID{Key: "healthy", Label: "check"}

// checkContact is the name of the check that every host has.
const checkContact = "contact"

var statusOnHosts = model.Operation{
	Name: statusName, Also: "health healthy check ok state", Family: family, Effect: model.FixedEffect(model.Read),
	Summary: "show whether each host answers and is healthy",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 10, Text: "which hosts are healthy"},
	Detail: "A host is healthy if it answers and passes the checks that the config lists in roll.healthy. " +
		"A service, container or site that has failed since alsbot saw it working is a warning, and so is a service that keeps restarting.\n" +
		"Each host has one row with its worst problem, and the worst host comes first. The healthy hosts of a large cluster are counted.\n" +
		"With --node and one host, it also shows that host's services, disks, updates and backups.",
	Example: "status @prod",
	Flags:   []model.Flag{{Name: model.FlagNode, Kind: model.KindHosts, Label: "Only these hosts", Help: "only these hosts, such as web1"}},
	Plan:    planHostStatus,
	Judge:   judgeHostStatus,
}

// planHostStatus plans `status` on plain hosts. For each chosen host, one command proves that the host answers, and further commands run
// the team's health checks from roll.healthy. The commands are independent of each other, so that a dead host delays no other host.
func planHostStatus(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	p := model.NewReadPlan(r)
	chosen, err := withChosenHosts(r, c)
	if err != nil {
		return p, err
	}

	for _, host := range chosen.NodeNames() {
		contact := probe.Contact(host)
		if roll.Compares(c) { // Unless the config ignores all services, the same session also reads the services, and asks the host's web sites.
			subjects := append(roll.AllSites(c, host), c.History.Services[host].Boots.Subjects()...)
			contact.Argv = baseline.GlanceCommand(subjects...)
		}

		p.Steps = append(p.Steps, contact)
		for _, t := range c.Roll.Healthy {
			if s, applies := roll.OwnCheck(c, healthID(t), t, host); applies {
				s.Repeatable = true
				p.Steps = append(p.Steps, s.Tolerated().WithLimit(cmp.Or(t.Limit, model.ProbeLimit)))
			}
		}
	}

	return p, nil
}

// healthID returns the ID of the step that runs a check of roll.healthy.
func healthID(t model.Task) model.StepID { return stepHealthy.For(t.Name, ": "+t.Name) }

// hostState is what `status` found out about one host.
type hostState struct {
	name             string
	rows             [][]string   // the host's rows in the table
	isUnreachable    bool         // The host doesn't answer.
	firstFailedCheck string       // the name of the first check of roll.healthy that failed, or ""
	cause            string       // why the host is unreachable, or why that check failed
	fix              model.Advice // what to do about an unreachable host
	// failedChecks contains all checks that failed.
	failedChecks []machine.CheckResult
	// failsOtherwise is true if a failed check is about something other than the host's failed services.
	failsOtherwise bool
	// rebooting is true while a run waits for the host to return from a reboot. A failure of such a host is no outage.
	rebooting bool
	glance
}

// readHost returns what `status` found out about a plain host: whether it answers, the state of its services, and the result of each of the
// team's health checks from roll.healthy. byNode contains the results of the run, by node.
func readHost(c model.Cluster, host string, byNode map[string]model.Results) hostState {
	h := hostState{name: host}
	answer, _ := byNode[host].Of(probe.ContactID, host)
	if f, failed := failure.Why(answer, failure.ExpectationOf(probe.Contact(host))); failed {
		h.isUnreachable = true
		h.cause = f.Reason
		h.fix = f.Fix
		h.rows = [][]string{{host, checkContact, "unreachable"}}
		return h
	}

	h.glance = readGlance(c, answer)
	for _, t := range c.Roll.Healthy {
		check, applies := roll.OwnCheck(c, healthID(t), t, host)
		if !applies {
			continue
		}

		res, _ := byNode[check.Node].Find(check.Key, check.Node)
		state := model.CheckPassed
		if f, failed := failure.Why(res, failure.ExpectationOf(model.Step{Expect: &t.Expect})); failed {
			state = "failed"
			service := askedService(check, host, slices.Concat(h.failures.Subjects, h.missing))
			h.failedChecks = append(h.failedChecks, machine.CheckResult{
				What: machine.FailedCheck, Host: host, Name: t.Name, Cause: printed.Printable(f.Reason, maxCause), Service: service,
			})

			h.firstFailedCheck = cmp.Or(h.firstFailedCheck, t.Name)
			h.cause = cmp.Or(h.cause, f.Reason)
			// A check such as `systemctl is-active nginx` only repeats that nginx has failed. Any other failed check is a further problem.
			if !slices.Contains(h.failures.Subjects, service) {
				h.failsOtherwise = true
			}
		}

		h.rows = append(h.rows, []string{host, t.Name, state})
	}

	// No check applies to the host, so its only row says that it answers.
	if h.rows == nil {
		h.rows = [][]string{{host, checkContact, model.CheckPassed}}
	}
	return h
}

// askedService returns the service that a health check is about, such as "nginx" for `systemctl is-active nginx`. The check must run
// systemctl on the host itself, and the service must be among services. Otherwise it returns "".
func askedService(check model.Step, host string, services []string) string {
	if check.Node != host || !slices.Contains(check.Argv, "systemctl") {
		return ""
	}

	for _, word := range check.Argv {
		if name := baseline.Short(word); slices.Contains(services, name) {
			return name
		}
	}

	return ""
}

// isFailing reports whether the host is unreachable or fails a check.
func (h hostState) isFailing() bool { return h.isUnreachable || h.firstFailedCheck != "" }

// judgeHostStatus returns the verdict of `status` on plain hosts: a row for each check of each host that the request chose.
func judgeHostStatus(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	table := hostTable{heads: []string{"HOST", "CHECK", "STATE"}, rowsOf: func(h hostState) [][]string { return h.rows }}
	if IsOfSome(r) {
		table.whole = &c
	}
	chosen, _ := withChosenHosts(r, c) // The plan already refused an unknown host.
	return judgeHosts(chosen, rs, table)
}

// judgeHosts returns the verdict on the state of plain hosts and on what they still need, in the layout that table describes.
// The run fails only if no host of the whole cluster answers.
func judgeHosts(c model.Cluster, rs model.Results, table hostTable) model.Verdict {
	wholeCluster := c
	// whole is set if --node limited c to some hosts.
	if table.whole != nil {
		wholeCluster = *table.whole
	}

	var hosts, failingHosts []hostState
	var awayForReboot []string
	rebooting := itemsOf(c).Rebooting()
	byNode := rs.ByNode()
	for _, host := range c.NodeNames() {
		h := readHost(wholeCluster, host, byNode)
		h.rebooting = slices.Contains(rebooting, host)
		switch {
		case h.isFailing() && h.rebooting:
			h.rows = [][]string{{host, checkContact, model.CheckRebooting}}
			awayForReboot = append(awayForReboot, host)
		case h.isFailing():
			failingHosts = append(failingHosts, h)
		}
		hosts = append(hosts, h)
	}

	// If no host answers only because alsbot is rebooting them all, failingHosts is empty, and the run doesn't fail.
	anyAnswers := slices.ContainsFunc(hosts, func(h hostState) bool { return !h.isUnreachable })
	isClusterDown := table.whole == nil && !anyAnswers
	if isClusterDown && len(failingHosts) > 0 {
		return noHostAnswers(c, failingHosts[0])
	}

	// count is the summary of the hosts' health that monitoring stores. The switch below may still change it through its pointer.
	count := countHealth(c, hosts, failingHosts)
	whyUnknown, checkCommand := whyServicesAreUnknown(hosts)
	if whyUnknown != "" && len(failingHosts) == 0 {
		count.WhyUncertain = whyUnknown
		count.Text = prose.Sentence(whyUnknown)
	}
	if len(rs) > 0 {
		count.At = rs[0].Began
	}

	items := stillOpen(c, hosts)
	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Data: model.Data{Roles: count}}
	table.fill(&v, hosts, items)

	screen := table.screen(c, hosts, items, count.Text)
	if table.whole != nil && len(hosts) == 1 { // --node names a single host.
		screen = append(screen, hosts[0].details()...)
	}
	v.Show(screen)

	switch {
	case len(failingHosts) > 0:
		v.Next = failingHosts[0].advice(c)
	case count.WhyUncertain != "":
		v.Next = model.Advise("Check that %s answers there. Then type %s.", checkCommand, c.Command("status"))
	case len(awayForReboot) > 0:
		count.WhyUncertain = prose.NameOrCount(awayForReboot, "host") + " rebooted during the last check"
		count.Text = screen[0].Text
	}

	return withItems(v, items)
}

// countHealth returns the health of plain hosts as a verdict stores it. failingHosts contains those of the hosts that are unreachable
// or fail a check, without the hosts that a run is rebooting.
func countHealth(c model.Cluster, hosts, failingHosts []hostState) *model.RoleCount {
	var healthyHosts []string
	for _, h := range hosts {
		if !h.isFailing() {
			healthyHosts = append(healthyHosts, h.name)
		}
	}

	return &model.RoleCount{
		Healthy:      &healthyHosts,
		Down:         len(failingHosts),
		Text:         hostsSentence(c, failingHosts),
		Services:     servicesOf(hosts),
		CheckResults: new(checkResultsOfHosts(hosts)),
	}
}

// advice says what to do about a host that is unreachable, or fails a check.
func (h hostState) advice(c model.Cluster) model.Advice {
	unit := "UNIT"
	if failed := h.failures.Subjects; len(failed) > 0 {
		unit = failed[0]
	}
	return h.fix.Or(model.Advise("To read the log of a service, type %s.", c.Command("logs", unit, "--node", h.name)))
}

// noHostAnswers returns the failed verdict on a cluster whose hosts are all unreachable. It gives the cause for the first host.
func noHostAnswers(c model.Cluster, first hostState) model.Verdict {
	state := "@" + c.Name + " is unreachable"
	if c.InList {
		state = "Unreachable"
	}

	cause := prose.Sentence("On " + first.name + ": " + first.cause)
	return model.Verdict{Outcome: model.Failed, Summary: state + ": no host answers. " + cause, Next: first.advice(c)}
}

// maxNamedHosts is how many unhealthy hosts a sentence names.
const maxNamedHosts = 3

// hostsSentence sums up the state of the hosts in one sentence. failingHosts contains those that are unreachable or fail a check.
func hostsSentence(c model.Cluster, failingHosts []hostState) string {
	total := len(c.Nodes)
	hasChecks := len(c.Roll.Healthy) > 0
	switch {
	case len(failingHosts) > maxNamedHosts:
		var names []string
		for _, h := range failingHosts {
			names = append(names, h.name)
		}
		return fmt.Sprintf("%d of %d hosts are unreachable or unhealthy: %s.", len(failingHosts), total, prose.UpToThree(names))
	case len(failingHosts) > 0:
		return problemsSentence(failingHosts)
	case total == 1 && hasChecks:
		return c.Nodes[0].Name() + " is healthy."
	case total == 1:
		return c.Nodes[0].Name() + " answers."
	case hasChecks:
		return fmt.Sprintf("All %d hosts are healthy.", total)
	}

	return fmt.Sprintf("All %d hosts answer.", total)
}

// problemsSentence names what is wrong with a few hosts. Hosts with the same problem share a clause.
func problemsSentence(failingHosts []hostState) string {
	var checks, clauses []string
	hostsByCheck := map[string][]string{}
	for _, h := range failingHosts {
		checks = append(checks, h.firstFailedCheck)
		hostsByCheck[h.firstFailedCheck] = append(hostsByCheck[h.firstFailedCheck], h.name)
	}

	for _, check := range prose.Unique(checks) {
		switch names := hostsByCheck[check]; {
		// A failing host without a failed check is unreachable.
		case check == "":
			clauses = append(clauses, prose.UpToThree(names)+" "+prose.IsOrAre(len(names))+" unreachable")
		case len(names) == 1:
			clauses = append(clauses, fmt.Sprintf("%s fails the check %q", names[0], check))
		default:
			clauses = append(clauses, fmt.Sprintf("%s fail the check %q", prose.UpToThree(names), check))
		}
	}

	return strings.Join(clauses, ", and ") + "."
}
