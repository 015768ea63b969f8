package builtin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/ops/grammar"
	"alsbot/internal/runs"
	"alsbot/jobs/access"
	"alsbot/jobs/policy"
	"alsbot/jobs/reply"
)

// helpCommand answers `help`, whose grammar the parser knows.
var helpCommand = definition{reply: call.help, effect: model.Read, op: model.Operation{Name: "help"}}

var whoamiCommand = definition{reply: call.whoami, effect: model.Read, op: model.Operation{
	Name:    "whoami",
	Summary: "show what you may do, and on which clusters",
	Listing: model.HelpListing{Topic: model.TopicHelp, Rank: 20, Text: "what you may do"},
	Example: "whoami",
}}

func (c call) help(ctx context.Context) (reply.Answer, error) {
	topic := strings.Join(c.req.Args, " ")
	seen, err := c.Rights.Visible(ctx, c.By, access.AllClusters)
	if err != nil {
		return reply.Answer{}, err
	}

	offered := c.Rights.Offered(ctx, c.By, seen)
	all := seen.Catalogue(c.Rights.CommandsFor(ctx, c.By, c.Commands, c.named(), c.Origin.Channel))
	yours := slices.DeleteFunc(slices.Clone(all), func(op model.Operation) bool { return !offered(op) })
	switch {
	case c.By.Source != runs.FromSlack:
	case topic == "":
		return c.helpByTask(ctx, yours), nil
	case grammar.AsksForAll(all, topic):
		return reply.Answer{Text: "These are all your commands." + helpOnOne + c.groupsHint(seen), Groups: grammar.Overview(yours)}, nil
	}

	text, err := grammar.Help(all, topic)
	ans := reply.Answer{Pre: text}
	if op, ok := all.Find(strings.ToLower(topic)); ok && !op.Builtin && offered(op) {
		ans.Forms = []reply.Filled{{Label: "Fill in the example", Command: op.Example}}
	}

	return ans, err
}

// commonTasks are the commands that most people need.
var commonTasks = []reply.Filled{
	{Label: "See the status", Command: "status"},
	{Label: "See patches", Command: "patch status"},
	{Label: "Install patches", Command: "patch install"},
	{Label: "Back up", Command: "export cluster"},
	{Label: "Back up", Command: "backups take"},
	{Label: "See backups", Command: "backups"},
	{Label: "Restart roles", Command: "restart"},
}

const helpOnOne = " For the details of one, type `help COMMAND`."

// helpByTask answers `help` in Slack with the commands of every day, and a button for each common task.
func (c call) helpByTask(ctx context.Context, yours model.Catalogue) reply.Answer {
	text := strings.TrimSpace(c.accessSentence(ctx) + " These are the commands of every day." + helpOnOne)
	var forms []reply.Filled
	for _, f := range commonTasks {
		op, isYours := grammar.Meant(yours, f.Command)
		if !isYours || slices.ContainsFunc(forms, func(other reply.Filled) bool { return other.Label == f.Label }) {
			continue
		}
		if op.Name == "restart" && yours.IsForHosts() {
			f.Label = "Restart a service"
		}
		forms = append(forms, reply.Filled{Label: f.Label, Command: model.Request{Operation: f.Command, Cluster: c.named()}.Command()})
	}

	more := model.Request{Operation: "help", Args: []string{grammar.TopicAll}, Cluster: c.named()}.Command()
	return reply.Answer{Text: text, Groups: grammar.EveryDay(yours), Forms: forms,
		Buttons: []reply.Filled{{Label: fmt.Sprintf("All %d commands", len(yours)), Command: more}},
		Small:   "The other buttons open forms. Nothing runs until you submit one."}
}

// groupsHint returns a line about groups, for a person who sees more than one cluster.
func (c call) groupsHint(seen access.Clusters) string {
	// If a cluster is named `all`, there is no group of that name.
	if _, taken := c.Config.Cluster(config.GroupAll); taken || len(seen) < 2 {
		return ""
	}
	return "\nA group can stand for a cluster, as in `status @all`. To see the groups, type `clusters`."
}

// accessSentence says what a person may do on the default cluster of the channel. It returns "" if there is no such cluster.
func (c call) accessSentence(ctx context.Context) string {
	cluster, err := c.Rights.ResolveCluster(ctx, c.By, "", c.Origin.Channel)
	if err != nil {
		return ""
	}

	var may []string
	for _, can := range []struct {
		role reply.Role
		what string
	}{{reply.Viewer, "read"}, {reply.Operator, "request changes"}, {reply.Approver, "approve other people's requests"}} {
		if ok, err := c.Rights.May(ctx, c.By, can.role, cluster, access.Cached); err == nil && ok {
			may = append(may, can.what)
		}
	}

	if len(may) == 0 {
		return ""
	}
	return "On @" + cluster + " you can " + english.WordSeries(may, "and") + "."
}

func (c call) whoami(ctx context.Context) (reply.Answer, error) {
	who := "You are " + c.By.Name() + ". "
	if c.By.Source == runs.FromSlack {
		p, err := c.Rights.Directory.Person(ctx, c.By.ID, access.Cached)
		if no := p.Standing.Refusal(); err == nil && no != nil {
			return reply.Answer{Text: who + no.Error() + "."}, nil
		}
	}

	var seen []string
	found := false
	t := newTable("CLUSTER", "VIEWER", "OPERATOR", "APPROVER")
	roles := []reply.Role{reply.Viewer, reply.Operator, reply.Approver}
	rulings := c.Rights.Check(ctx, c.By, access.Cached, c.Rights.OnEachCluster(roles...)...)
	members, _ := c.Config.Group(c.req.Group)

	for i, cluster := range c.Config.Clusters {
		if c.req.Group != config.GroupAll && len(members) > 0 && !access.Clusters(members).Has(cluster.Name) {
			continue
		}

		row := []string{"@" + cluster.Name}
		some := false
		for _, v := range rulings[i*len(roles):][:len(roles)] {
			word := "no"
			switch {
			case v.Err != nil:
				word = "unknown (Slack didn't answer)"
			case v.Refusal == nil:
				word = "yes"
			}
			row = append(row, word)
			some = some || word != "no"
		}

		if some { // Don't reveal clusters that the person can't access.
			t.row(row...)
		}
		if slices.Contains(row, "yes") {
			seen = append(seen, cluster.Name)
		}

		found = found || some
	}

	if !found {
		return reply.Answer{Text: who + "You have no access to any cluster. The `access` section of alsbot's config controls this."}, nil
	}
	return t.answer(strings.TrimSpace(who + "Viewers can only read, operators can request commands, approvers can approve. " +
		"`access` in alsbot's config sets who can do what.\n" + policy.Rules{Config: c.Config}.DescribeRules(seen))), nil
}
