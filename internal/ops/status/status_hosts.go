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

// This file has `status` for plain hosts: contact with each host, its services, and the checks of the config's roll.healthy.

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

// planHostStatus returns probes that are independent of each other, so that a dead host delays no other.
func planHostStatus(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
	p := model.NewReadPlan(r)
	chosen, err := narrowed(r, c)
	if err != nil {
		return p, err
	}

	for _, host := range chosen.NodeNames() {
		contact := probe.Contact(host)
		if roll.Compares(c) { // One session proves the contact, and reads the services.
			contact.Argv = baseline.GlanceCommand(append(roll.AllSites(c, host), c.History.Services[host].Boots.Subjects()...)...)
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

func healthID(t model.Task) model.StepID { return stepHealthy.For(t.Name, ": "+t.Name) }

// hostState is what `status` has found of one host.
type hostState struct {
	name   string
	rows   [][]string // the host's rows in the table
	silent bool       // The host doesn't answer.
	failed string     // the first check of roll.healthy that has failed, or ""
	cause  string
	fix    model.Advice
	// failedChecks has all checks that have failed.
	failedChecks []machine.CheckResult
	// failsOtherwise is true if a failed check is about something other than the host's failed services.
	failsOtherwise bool
	// rebooting is true while a run waits for the host to return from a reboot. It is no outage that such a host fails.
	rebooting bool
	glance
}

// readHost returns the state of a host from the results of planHostStatus.
func readHost(c model.Cluster, host string, byNode map[string]model.Results) hostState {
	h := hostState{name: host}
	answer, _ := byNode[host].Of(probe.ContactID, host)
	if f, bad := failure.Why(answer, failure.ExpectationOf(probe.Contact(host))); bad {
		h.silent = true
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
		if f, bad := failure.Why(res, failure.ExpectationOf(model.Step{Expect: &t.Expect})); bad {
			state = "failed"
			service := askedService(check, host, slices.Concat(h.failures.Subjects, h.missing))
			h.failedChecks = append(h.failedChecks,
				machine.CheckResult{What: machine.FailedCheck, Host: host, Name: t.Name, Cause: printed.Printable(f.Reason, maxCause), Service: service})
			h.failed = cmp.Or(h.failed, t.Name)
			h.cause = cmp.Or(h.cause, f.Reason)
			h.failsOtherwise = h.failsOtherwise || !slices.Contains(h.failures.Subjects, service)
		}

		h.rows = append(h.rows, []string{host, t.Name, state})
	}

	if h.rows == nil {
		h.rows = [][]string{{host, checkContact, model.CheckPassed}}
	}
	return h
}

// askedService returns the one of a host's services about which a check asks systemd, or "".
func askedService(check model.Step, host string, services []string) string {
	i := slices.IndexFunc(check.Argv, func(word string) bool { return slices.Contains(services, baseline.Short(word)) })
	if i < 0 || check.Node != host || !slices.Contains(check.Argv, "systemctl") {
		return ""
	}
	return baseline.Short(check.Argv[i])
}

// bad reports whether the host is unreachable or fails a check.
func (h hostState) bad() bool { return h.silent || h.failed != "" }

func judgeHostStatus(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	table := hostTable{heads: []string{"HOST", "CHECK", "STATE"}, rowsOf: func(h hostState) [][]string { return h.rows }}
	if IsOfSome(r) {
		table.whole = &c
	}
	chosen, _ := narrowed(r, c) // The plan has refused an unknown host.
	return judgeHosts(chosen, rs, table)
}

// judgeHosts says how the hosts are, and what they still need.
func judgeHosts(c model.Cluster, rs model.Results, table hostTable) model.Verdict {
	var hosts, bad []hostState
	var away []string
	rebooting := itemsOf(c).Rebooting()
	byNode := rs.ByNode()
	for _, host := range c.NodeNames() {
		h := readHost(*cmp.Or(table.whole, &c), host, byNode)
		h.rebooting = slices.Contains(rebooting, host)
		switch {
		case h.bad() && h.rebooting:
			h.rows = [][]string{{host, checkContact, model.CheckRebooting}}
			away = append(away, host)
		case h.bad():
			bad = append(bad, h)
		}
		hosts = append(hosts, h)
	}
	items := stillOpen(c, hosts)
	count := &model.RoleCount{Healthy: new([]string), Down: len(bad), Text: hostsSentence(c, bad), Services: servicesOf(hosts)}
	for _, h := range hosts {
		if !h.bad() {
			*count.Healthy = append(*count.Healthy, h.name)
		}
	}
	count.CheckResults = new(checkResultsOfHosts(hosts))
	doubt, check := whyServicesAreUnknown(hosts)
	if doubt != "" && len(bad) == 0 {
		count.WhyUncertain = doubt
		count.Text = prose.Sentence(doubt)
	}
	if len(rs) > 0 {
		count.At = rs[0].Began
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Data: model.Data{Roles: count}}
	table.fill(&v, hosts, items)
	screen := table.screen(c, hosts, items, count.Text)
	if table.whole != nil && len(hosts) == 1 {
		screen = append(screen, hosts[0].details()...)
	}
	v.Show(screen)

	switch {
	case len(bad) > 0:
		v.Next = bad[0].advice(c)
	case count.WhyUncertain != "":
		v.Next = model.Advise("Check that %s answers there. Then type %s.", check, c.Command("status"))
	case len(away) > 0:
		count.WhyUncertain = prose.NameOrCount(away, "host") + " rebooted during the last check"
		count.Text = screen[0].Text
	}

	allSilent := !slices.ContainsFunc(hosts, func(h hostState) bool { return !h.silent })
	if len(bad) > 0 && allSilent && table.whole == nil {
		return noHostAnswers(c, bad[0])
	}
	return withItems(v, items)
}

// advice says what to do about a host that is unreachable, or fails a check.
func (h hostState) advice(c model.Cluster) model.Advice {
	unit := "UNIT"
	if failed := h.failures.Subjects; len(failed) > 0 {
		unit = failed[0]
	}
	return h.fix.Or(model.Advise("To read the log of a service, type %s.", c.Command("logs", unit, "--node", h.name)))
}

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

// hostsSentence says in one sentence how the hosts are.
func hostsSentence(c model.Cluster, bad []hostState) string {
	all := len(c.Nodes)
	checked := len(c.Roll.Healthy) > 0
	switch {
	case len(bad) > maxNamedHosts:
		var names []string
		for _, h := range bad {
			names = append(names, h.name)
		}
		return fmt.Sprintf("%d of %d hosts are unreachable or unhealthy: %s.", len(bad), all, prose.UpToThree(names))
	case len(bad) > 0:
		return problemsSentence(bad)
	case all == 1 && checked:
		return c.Nodes[0].Name() + " is healthy."
	case all == 1:
		return c.Nodes[0].Name() + " answers."
	case checked:
		return fmt.Sprintf("All %d hosts are healthy.", all)
	}

	return fmt.Sprintf("All %d hosts answer.", all)
}

// problemsSentence names what is wrong with a few hosts. Hosts with the same problem share a clause.
func problemsSentence(bad []hostState) string {
	var checks, clauses []string
	hosts := map[string][]string{}
	for _, h := range bad {
		checks = append(checks, h.failed)
		hosts[h.failed] = append(hosts[h.failed], h.name)
	}

	for _, check := range prose.Unique(checks) {
		switch names := hosts[check]; {
		// A host that has a problem without a failed check is one that gave no answer.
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
