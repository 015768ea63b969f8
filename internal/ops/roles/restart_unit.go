package roles

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/machine/baseline"
	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/roll"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file contains `restart` for plain hosts, which restarts one service of systemd in a roll.

// unitLimit is the time limit of one restart. It is long enough for a database to stop and to start.
const unitLimit = 30 * time.Minute

const keyRestartUnit = "restart-unit"

var restartOnHosts = model.Operation{
	Name: opRestartName, Family: "services", Effect: model.FixedEffect(model.Restart), Survey: true,
	Summary: "restart a service, one host after the other",
	Listing: model.HelpListing{Topic: model.TopicStartStop, Rank: 10, Text: "restart a service"},
	Detail: "Each host that has the service gets a turn, as in `os patch`. A service that has failed is started.\n" +
		"alsbot refuses a service that is unsafe to restart, that fails the test of its config, or that os.never_restart lists.",
	Proof:   "the service has started anew, and each host is healthy and has its services, ports and mounts back.",
	Example: "restart nginx --node web1 @prod",
	Asks:    "Restart {UNIT} on {target}",
	Params:  []model.Param{{Name: "UNIT", Kind: model.KindUnit, Help: "a service of systemd, such as nginx or postgresql@15-main"}},
	Flags:   model.HostsFlags(),
	Checks:  unitChecks,
	Plan:    planUnit,
	Judge:   judgeUnit,
}

// IsRestart reports whether a request is for alsbot's own `restart`.
func IsRestart(r model.Request) bool { return r.Operation == opRestartName && r.Definition == "" }

// unitOf returns the service that a request names, with its suffix.
func unitOf(r model.Request) string { return baseline.Short(r.Arg(0)) + ".service" }

// noService matches the other kinds of unit, and a template without an instance.
var noService = regexp.MustCompile(`(\.(socket|timer|target|mount|automount|swap|path|scope|slice|device)|@)$`)

// unitChecks returns the probes that inspect each chosen host before a restart. It refuses a unit that is no service.
func unitChecks(r model.Request, c model.Cluster) ([]model.Step, error) {
	if noService.MatchString(baseline.Short(r.Arg(0))) {
		return nil, model.Refuse(model.Advise("Name a service, such as nginx or postgresql@15-main.").NeedingOtherWords(),
			"the unit %s isn't a service that can run", r.Arg(0))
	}

	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return nil, err
	}

	checks := roll.Checks(c)
	for _, host := range choice.Nodes {
		checks = append(checks, roll.InspectProbe(host, roll.PrecheckCommand(c, host, unitOf(r))))
	}

	return checks, nil
}

// planUnit plans `restart nginx` on plain hosts: it restarts a service of systemd on one host after the other. Each host on which the
// service runs, or should run, gets a turn. Hosts on which it is down go first.
func planUnit(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Restart)
	choice, err := roll.ChooseForWork(r, c)
	if err != nil {
		return p, err
	}

	choice = choice.Fit(c, rs)
	name := baseline.Short(unitOf(r))
	var down, up []roll.Turn // the turns of the hosts on which the service is down, and on which it is up
	var switchedOff []string // the hosts on which the service is off, and stays off
	var running []string     // the services that run on any of the hosts, for suggestions
	var followers []string   // the other services that systemd restarts too
	byNode := rs.ByNode()

	for _, host := range choice.Nodes {
		observed := roll.ObservationOf(byNode[host], host)
		unit := observed.Unit(unitOf(r))
		running = prose.Unique(append(running, observed.Running()...))
		why, fix := whyNotRestart(c, host, observed, unit)

		switch {
		// Unread says why the host's services couldn't be read.
		case observed.Unread != "":
			p.Findings.StopAt(host, "The services of "+host+" can't be read: "+observed.Unread,
				model.Advise("Check that host, or add --skip %s.", host))
		case !unit.Exists(): // A host without the service gets no turn.
		case why != "":
			p.Findings.Stop("A restart of "+name+" on "+host+" "+why, fix.NeedingOtherWords())
		case unit.IsActive():
			up = append(up, unitTurn(host, unit))
			followers = append(followers, followersOf(observed, unit)...)
		case shouldRun(r, c, host, unit):
			down = append(down, unitTurn(host, unit))
		case !strings.Contains(name, "@"): // systemd reports any instance of a template as existing, so an instance doesn't count.
			switchedOff = append(switchedOff, host)
		}
	}

	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}
	if len(down) == 0 && len(up) == 0 {
		return p, refuseAbsentUnit(r, c, switchedOff, running)
	}

	if len(switchedOff) > 0 {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "unit-off", Subjects: switchedOff,
			Text: "The service is switched off on " + prose.Series(switchedOff) + ", and stays off"})
	}

	restarts := roll.Work{Choice: choice, Turns: append(down, up...), Repeats: true, Unit: unitOf(r)}
	prechecked := roll.ReadPrecheck(c, rs)
	heedFailedRestarts(&p, c, prechecked, &restarts)
	roll.Plan(&p, c, rs, restarts)
	if len(p.Steps) == 0 {
		p.Nothing = "no host is left on which to restart " + name
		return p, nil
	}

	prechecked.StopIfBlocked(&p)
	p.Notes = p.DurationNote(c)
	p.Brief = unitBrief(p, down, up, prose.Unique(followers))
	p.Brief.Risk += " " + prechecked.CheckLine(c, p)
	return p, nil
}

// whyNotRestart says why alsbot refuses to restart a unit, in words that continue "A restart of nginx on web1 …". It returns "" if the
// restart is allowed. The units that systemd restarts too must also be allowed.
func whyNotRestart(c model.Cluster, host string, observed baseline.Observation, requested baseline.Unit) (why string, fix model.Advice) {
	byHand := model.Advise("Do that by hand on %s.", host)
	// A start of such a unit does a piece of work, instead of running a server.
	if requested.IsJob() {
		return "would repeat a job", byHand
	}

	for _, u := range observed.RestartsWith(requested.Name) {
		name := baseline.Short(u.Name)
		isAlsbot := u.Program == "alsbot" || name == "alsbot"
		onlyStartsAsAtBoot := !u.IsActive() && u.Boots // An unsafe service that is down may be started, if a boot would start it too.

		switch {
		case roll.NeverRestarted(c, host).HasUnit(u.Names()...):
			return "is forbidden, because os.never_restart lists " + name, byHand
		case isAlsbot && u.IsActive():
			return "would restart alsbot itself", byHand
		case u.IsUnsafe() && !onlyStartsAsAtBoot:
			return "is unsafe, because " + name + " affects the host's network, sessions or containers",
				model.Advise("To reboot instead, type %s.", c.Command("os", "reboot", "--all", "--node", host))
		}
	}

	return "", model.Advice{}
}

// shouldRun reports whether `restart` may start a service that is down on a host. A service that has failed may always start. But a person
// or a cluster manager may have stopped a service on purpose, so a stopped service starts only in these cases:
//
//   - A boot would start it.
//   - It is in the host's baseline, which is what ran there before a change that is still unfinished.
//   - --node names the host, and the service is disabled, or didn't come back after a reboot.
func shouldRun(r model.Request, c model.Cluster, host string, u baseline.Unit) bool {
	hostBaseline := c.History.Machines[host].Baseline
	isNamed := slices.Contains(strings.Split(r.Flag(model.FlagNode), ","), host)
	isInstance := strings.Contains(u.Name, "@")

	isInBaseline := hostBaseline != nil && hostBaseline.Has(u.Name)
	isSwitchedOff := u.IsDisabled() && !isInstance
	mayBeNamed := isSwitchedOff || slices.Contains(c.History.Services[host].Boots.Missing, u.Name)
	isAskedFor := isNamed && mayBeNamed

	return !u.IsStopped() || u.Boots || isInBaseline || isAskedFor
}

// followersOf returns the other services that systemd restarts with a unit.
func followersOf(observed baseline.Observation, u baseline.Unit) (names []string) {
	for _, follower := range observed.RestartsWith(u.Name)[1:] {
		names = append(names, baseline.Short(follower.Name))
	}
	return names
}

// unitTurn returns the work of `restart` on one host, whose only step restarts the unit. If a restart could cut the host off, or end
// sessions or containers, the unit is only started, and left alone if it runs.
func unitTurn(host string, u baseline.Unit) roll.Turn {
	id := model.StepID{Key: keyRestartUnit, Label: "restart " + baseline.Short(u.Name)}
	s := id.Step(host, baseline.RestartCommand(u.Name, u.IsUnsafe())).WithLimit(unitLimit)
	s.Guard = turn.StopsTurn
	return roll.Turn{Node: host, Steps: []model.Step{s}}
}

// refuseAbsentUnit refuses to restart a service that runs on no host. switchedOff contains the hosts on which the service is switched
// off. running contains the services that do run, from which the advice makes suggestions.
func refuseAbsentUnit(r model.Request, c model.Cluster, switchedOff, running []string) error {
	name := baseline.Short(unitOf(r))
	fix := model.Advice{Text: prose.DidYouMean(name, running)}.Or(model.Advise("These run: %s.", prose.List(running)))
	_, isHost := c.Node(name)
	switch {
	case len(switchedOff) > 0:
		return model.Refuse(model.Advise("To start a disabled service, name its host with --node.").NeedingOtherWords(),
			"the service %s is switched off on %s", name, prose.Series(switchedOff))
	case isHost:
		fix = model.Advise("%s is a host. To reboot it, type %s.", name, c.Command("os", "reboot", "--all", "--node", name))
	case len(running) == 0:
		fix = model.Advise("This command needs systemd. For other hosts, define a procedure: see docs/guide/own-commands.md.")
	}

	return model.Refuse(fix.NeedingOtherWords(), "no host of this request has the service %s", name)
}

// unitBrief says what a restart interrupts. down and up are the turns of the hosts on which the service is down and up now.
// followers contains the other services that systemd restarts too.
func unitBrief(p model.Plan, down, up []roll.Turn, followers []string) model.Brief {
	var risk, starting []string
	for _, t := range down {
		starting = append(starting, t.Node)
	}

	if len(starting) > 0 {
		risk = append(risk, "It is down on "+prose.Series(starting)+", and starts there.")
	}
	if len(up) > 0 {
		risk = append(risk, "It is down on each host while it restarts there.")
	}
	if len(followers) > 0 {
		risk = append(risk, "systemd also restarts "+prose.Series(followers)+".")
	}

	risk = append(risk, roll.Pace(p))
	return model.Brief{Risk: strings.TrimSpace(strings.Join(risk, " ")), Extent: roll.Extent(p)}
}

// judgeUnit decides whether `restart` of a service on plain hosts worked. On each host, the restart must succeed, and the check after it
// must show a new start of the service. The verdict reports only the first host on which that failed.
func judgeUnit(_ model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	v := model.Verdict{Outcome: model.Succeeded, Account: model.VerdictContent{Result: "Nothing was left to restart"}}
	restarted := roll.Restarted(rs)
	byNode := rs.ByNode()
	// stopped is true if the run ended early, at a step that failed or didn't run.
	_, stopped := roll.StoppedAt(p, rs)
	var hosts, services []string

	for _, s := range p.Steps {
		if len(v.Account.Wrong) > 0 {
			break
		}
		if s.Key != keyRestartUnit {
			continue
		}

		res, ran := byNode[s.Node].Find(s.Key, s.Node)
		if !ran || res.Trouble != "" {
			continue
		}

		unit := s.Argv[len(s.Argv)-1]
		name := baseline.Short(unit)
		switch {
		case res.Exit != 0:
			v.Account.Wrong = []string{"The service " + name + " didn't start on " + s.Node}
			v.Next = model.Advise("Repair %s on %s.", name, s.Node)
			roll.QuoteJournal(&v, printed.Lines(res.Output))
		case !stopped && !slices.Contains(restarted[s.Node], name):
			v.Outcome = model.Unconfirmed
			v.Account.Wrong = []string{"systemd shows no new start of " + name + " on " + s.Node}
			v.Next = model.Offer("Check this: %s.", c.Command("logs", unit, "--node", s.Node))
		default:
			hosts = append(hosts, s.Node)
			services = prose.Unique(slices.Concat(services, []string{name}, restarted[s.Node]))
			v.Account.Result = "Restarted " + prose.List(services) + " on " + prose.NameOrCount(hosts, "host")
		}
	}

	if !stopped {
		remarkOnUnfinished(&v, c, hosts)
	}

	return roll.Conclude(v, c, p, rs)
}

// remarkOnUnfinished reminds people of earlier changes that didn't finish on the restarted hosts, such as a failed update. The restart may
// have repaired such a host. It leaves out the changes that somebody acknowledged, or that a run is still working on.
func remarkOnUnfinished(v *model.Verdict, c model.Cluster, restartedHosts []string) {
	open := openitem.List{Cluster: c.Name, Hosts: true, Items: c.History.Open}
	unfinished := open.Where(func(item machine.ShownItem) bool {
		needsPerson := item.Kind == machine.Unfinished && !item.Acknowledged && !item.AtWork
		return needsPerson && slices.Contains(restartedHosts, item.Node)
	})

	// The hosts have just passed their checks, so Passed drops the advice to roll an update back.
	for _, statement := range unfinished.Passed().Statements() {
		v.AddRemark(statement.Sentence(), statement.Advice)
	}
}
