package roll

import (
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/turn"
	"alsbot/internal/text/prose"
)

// This file says which nodes a request is about, and which of them a roll leaves out.

// Choice contains the nodes of a request. Each list is in the order of the cluster.
type Choice struct {
	// Nodes contains the nodes to work on.
	Nodes []string
	// LeftOut contains the hosts that the request is about, and that are skipped or unfit.
	LeftOut []string

	named    []string // named contains the hosts that --node names one by one.
	skipped  []string
	changes  turn.HostChanges
	absences map[string]turn.Absence
	command  string // command is the request without its hosts, cluster and time.
}

// Choose returns the nodes that --node and --skip choose. It refuses an unknown host or role, and a choice that leaves nothing.
// It also skips the muted hosts that don't answer, unless no other host would be left.
func Choose(r model.Request, c model.Cluster) (Choice, error) {
	choice := Choice{Nodes: c.NodeNames(), command: withoutHosts(r), changes: c.HostChanges}
	// On an ALS cluster, --node names a single node, and nothing is skipped.
	if !c.IsHosts() {
		if !r.Has(model.FlagNode) {
			return choice, nil
		}
		choice.Nodes = []string{c.CanonicalName(r.Flag(model.FlagNode))}
		return choice, c.RequireListedNode(choice.Nodes[0])
	}

	var err error
	if r.Has(model.FlagNode) {
		if choice.Nodes, err = hostsOf(c, r.Flag(model.FlagNode)); err != nil {
			return Choice{}, err
		}
		choice.named = only(choice.Nodes, strings.Split(r.Flag(model.FlagNode), ","))
	}

	choice.Nodes = without(choice.Nodes, c.HostChanges.All())
	if r.Has(model.FlagSkip) {
		if choice.skipped, err = hostsOf(c, r.Flag(model.FlagSkip)); err != nil {
			return Choice{}, err
		}
		choice.LeftOut = only(choice.Nodes, choice.skipped)
		choice.Nodes = without(choice.Nodes, choice.skipped)
	}

	if len(choice.Nodes) == 0 && len(choice.skipped) > 0 {
		return Choice{}, model.Refuse(model.Advise("Skip fewer hosts.").NeedingOtherWords(), "--skip leaves no host of this request")
	}
	if withoutMuted := choice.skip(c, c.HostChanges.Muted, turn.Down); len(withoutMuted.Nodes) > 0 {
		choice = withoutMuted
	}

	return choice, nil
}

// ChooseForWork returns the nodes that --node and --skip choose, for a request that changes them, such as `os patch`. It refuses more
// hosts than a roll can take. It also refuses if the node list of an ALS cluster is unknown, because its core node alone would then be
// taken for the whole cluster.
func ChooseForWork(r model.Request, c model.Cluster) (Choice, error) {
	if !c.HasNodeList() {
		return Choice{}, model.Unanswered(*model.Refuse(model.Advise("Type %s to see why.", c.Command("nodes")),
			"alsbot couldn't read which nodes @%s has", c.Name))
	}

	choice, err := Choose(r, c)
	if err != nil {
		return choice, err
	}

	if len(choice.Nodes) > machine.MaxHosts {
		fix := model.Advise("Choose fewer with --node role:NAME, or divide @%s into several clusters in the config.", c.Name)
		return Choice{}, model.Refuse(fix.NeedingOtherWords(), "this is for %d hosts, and a roll takes up to %d", len(choice.Nodes),
			machine.MaxHosts)
	}

	return choice, nil
}

// hostsOf returns the hosts that a comma-separated list of names and roles stands for, in the order of the cluster. It refuses an
// unknown name or role, but ignores a host that left the config after the request was made.
func hostsOf(c model.Cluster, list string) ([]string, error) {
	names := c.NodeNames()
	exists := setOf(names)
	var hosts []string
	for word := range strings.SplitSeq(list, ",") {
		role, isRole := strings.CutPrefix(word, model.RolePrefix)
		// A role without hosts is no mistake if hosts left the config, because they may have had that role.
		isUnknownRole := isRole && len(c.NodesWith(role)) == 0 && len(c.HostChanges.Retired) == 0
		switch {
		case slices.Contains(c.HostChanges.Retired, word):
			continue
		case isUnknownRole:
			fix := model.Advise("Its roles: %s.", prose.ListOrNone(rolesOf(c)))
			return nil, model.Refuse(fix, "no host of @%s has the role %s", c.Name, role)
		case isRole:
			for _, n := range c.NodesWith(role) {
				hosts = append(hosts, n.Name())
			}
		case exists[word]:
			hosts = append(hosts, word)
		case slices.Contains(rolesOf(c), word):
			return nil, model.Refuse(model.Advise("For the hosts with that role, write %s.", model.RolePrefix+word),
				"the cluster has no node %s", word)
		default:
			return nil, c.RequireNode(word)
		}
	}

	return only(names, hosts), nil
}

func rolesOf(c model.Cluster) (roles []string) {
	for _, n := range c.Nodes {
		roles = append(roles, n.Roles...)
	}
	return prose.Unique(roles)
}

// withoutHosts returns a request as a command, without its hosts, its cluster, its time and its reason.
func withoutHosts(r model.Request) string {
	bare := model.Request{Operation: r.Operation, Args: r.Args, Flags: r.Plain().Flags}
	delete(bare.Flags, model.FlagNode)
	delete(bare.Flags, model.FlagSkip)
	return bare.Command()
}

// Excludes reports whether the request must do without a host, because the host is skipped, is unfit, or changed in the config.
func (choice Choice) Excludes(node string) bool {
	return slices.Contains(choice.skipped, node) || slices.Contains(choice.LeftOut, node) || choice.changes.Has(node)
}

// noteLeftOut adds a fact and a warning to a plan, which show approvers the hosts that the plan leaves out, and why.
func noteLeftOut(p *model.Plan, c model.Cluster) {
	hosts := p.Roll.LeftOut
	if len(hosts) == 0 {
		return
	}

	p.Facts = append(p.Facts, model.Fact{Key: turn.KeyLeftOut, Name: "left out", Value: strings.Join(hosts, ", ")})

	warning := model.Finding{Level: model.Warn, Key: findingLeftOut, Subjects: hosts, Text: leftOutText(*p.Roll, hosts)}
	if len(p.Steps) == 0 { // A plan without steps gets no verdict, which would otherwise offer the command.
		warning.Fix = catchUp(c, *p.Roll, hosts)
	}
	p.Findings = slices.Insert(p.Findings, 0, warning)
}

// findingLeftOut is the key of the warning that names the hosts which a plan leaves out.
const findingLeftOut = turn.KeyLeftOut

// leftOutText names some hosts that a roll leaves out, each with its reason, as in "Left out: web2 (unreachable), db1 (--skip)".
func leftOutText(r turn.Roll, hosts []string) string {
	skipped := only(hosts, r.Skipped)
	dead := only(hosts, r.SkippedAs(turn.Down))
	last := only(hosts, r.SkippedAs(turn.LastOfRole))
	drained := without(only(hosts, slices.Concat(r.Drained, r.Elsewhere)), skipped)
	unfit := map[turn.Absence][]string{}
	for _, host := range without(hosts, slices.Concat(skipped, drained)) {
		why := r.Absences[host]
		unfit[why] = append(unfit[why], host)
	}

	var parts []string
	add := func(group []string, why string) {
		if len(group) > 0 {
			parts = append(parts, nodeList(group)+" ("+why+")")
		}
	}

	add(slices.Concat(dead, unfit[turn.Unreachable]), "unreachable")
	add(last, "last working host of its role")
	add(unfit[turn.Unhealthy], "unhealthy")
	add(unfit[turn.AptFails], "apt fails")
	add(unfit[turn.NoBackup], "backup failed")
	add(unfit[turn.RoleIsShort], "fewer than half of the role would be in service")
	add(drained, "still drained")
	add(without(skipped, slices.Concat(dead, last)), "--skip")
	return "Left out: " + strings.Join(parts, ", ")
}

// maxTypedHosts is the longest list of hosts, in bytes, that alsbot puts into a command for people.
const maxTypedHosts = 300

// catchUp offers the command that repeats a roll on the hosts that it left out. If they are too many to list, it points to `status`.
func catchUp(c model.Cluster, r turn.Roll, hosts []string) model.Advice {
	list := strings.Join(hosts, ",")
	if len(list) > maxTypedHosts {
		return model.Advise("To see the hosts, type %s.", c.Command("status"))
	}

	command := c.Command(r.Command, "--"+model.FlagNode, list)
	if dead := r.SkippedAs(turn.Down); len(dead) > 0 {
		return model.Offer("If "+nodeList(dead)+" "+prose.IsOrAre(len(dead))+" back, type %s to catch up now.", command)
	}
	return model.OfferTo("catch up", command)
}

// LeftOut returns the hosts that a roll left out, either in its plan or when their turn came.
func LeftOut(p model.Plan, rs model.Results) []string {
	if p.Roll == nil {
		return nil
	}
	hosts := slices.Clone(p.Roll.LeftOut)
	for _, r := range rs {
		if r.LeftOut {
			hosts = append(hosts, r.Node)
		}
	}
	return prose.Unique(hosts)
}

// withAbsences returns a copy of a roll whose Absences also contain the reasons for the hosts that it left out while it was running.
func withAbsences(r turn.Roll, rs model.Results) turn.Roll {
	absences := map[string]turn.Absence{}
	maps.Copy(absences, r.Absences)
	for _, result := range rs {
		switch {
		case result.LeftOut && result.Cause == cause.Unhealthy:
			absences[result.Node] = turn.Unhealthy
		case result.LeftOut && result.Cause == cause.TooFew:
			absences[result.Node] = turn.RoleIsShort
		case result.LeftOut && result.Exit != 0:
			absences[result.Node] = turn.AptFails
		}
	}

	r.Absences = absences
	return r
}

// OfferSkip offers the same request with --skip for some hosts that block it, as in "To go on without web2, type …".
// The advice is empty if skipping wouldn't help, or if the command would be too long.
func OfferSkip(r model.Request, c model.Cluster, hosts []string) model.Advice {
	choice, err := Choose(r, c)
	if err != nil || !c.IsHosts() {
		return model.Advice{}
	}
	if len(only(delegates(c), hosts)) > 0 { // A host that runs steps for the others, such as a load balancer, can't be skipped.
		return model.Advice{}
	}

	// The new request is no retry, so it has to name the hosts that the runs before it haven't done.
	dead := without(only(c.NodeNames(), hosts), choice.skipped)
	done := NodesIn(turn.Done, c.History.Rolls.Nodes)
	rest := without(choice.Nodes, slices.Concat(dead, done))
	if len(dead) == 0 || len(rest) == 0 {
		return model.Advice{}
	}

	r.Cluster = c.Name
	r.Flags = maps.Clone(r.Flags)
	if r.Flags == nil {
		r.Flags = map[string][]string{}
	}

	r.Flags[model.FlagSkip] = []string{strings.Join(slices.Concat(r.Flags[model.FlagSkip], dead), ",")}
	if len(done) > 0 {
		r.Flags[model.FlagNode] = []string{strings.Join(without(choice.Nodes, done), ",")}
	}

	if len(r.Flag(model.FlagSkip))+len(r.Flag(model.FlagNode)) > maxTypedHosts {
		return model.Advice{}
	}

	intro := "To go on without "
	if r.Has(model.FlagAt) && isTooLateToAsk(c) {
		delete(r.Flags, model.FlagAt)
		intro = "To go on now without "
	}

	return model.Offer(intro+nodeList(dead)+", type %s.", model.Typed(r.Command()))
}

// isTooLateToAsk reports whether the start time of a run will probably have passed when people read its advice. Nobody is waiting
// for the message of a schedule, so there it assumes that they need an hour.
func isTooLateToAsk(c model.Cluster) bool {
	untilStart := c.Starts.Sub(c.PlannedAt())
	if c.Scheduled {
		return untilStart < time.Hour
	}
	return untilStart < time.Second
}

// only returns the nodes that are also in list, in their order. The result is nil only if nodes is nil.
func only(nodes, list []string) []string {
	listed := setOf(list)
	kept := nodes[:0:0]
	for _, node := range nodes {
		if listed[node] {
			kept = append(kept, node)
		}
	}
	return kept
}

// without returns the nodes that are not in list, in their order.
func without(nodes, list []string) []string {
	listed := setOf(list)
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return listed[node] })
}
