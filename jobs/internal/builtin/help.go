package builtin

import (
	"context"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"

	"alsbot/config"
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/jobs/internal/access"
	"alsbot/jobs/internal/policy"
	"alsbot/jobs/reply"
	"alsbot/runs"
)

// helpCommand answers `help`, whose grammar the parser knows.
var helpCommand = definition{reply: call.help, effect: model.Read, op: model.Operation{Name: "help"}}

var whoamiCommand = definition{reply: call.whoami, effect: model.Read, op: model.Operation{
	Name:    "whoami",
	Summary: "show what you may do, and on which clusters",
	Listing: model.Listing{Topic: model.TopicHelp, Rank: 20, Text: "what you may do"},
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
	if topic == "" && c.By.Source == runs.FromSlack {
		ans := c.helpByTask(ctx, all, offered)
		ans.Text += c.groupsHint(seen)
		return ans, nil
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
	{Label: "See backups", Command: "backups"},
	{Label: "Restart roles", Command: "restart"},
}

// helpByTask answers `help` in Slack, with a button for each common task.
func (c call) helpByTask(ctx context.Context, all model.Catalogue, offered func(model.Operation) bool) reply.Answer {
	text := "What do you want to do? Each button opens a form. Nothing runs until you submit it."
	if may := c.accessSentence(ctx); may != "" {
		text += "\n" + may
	}
	forms := slices.DeleteFunc(slices.Clone(commonTasks), func(f reply.Filled) bool {
		op, ok := grammar.Meant(all, f.Command)
		return !ok || !offered(op)
	})
	for i, f := range forms {
		forms[i].Command = model.Command(model.Request{Operation: f.Command, Cluster: c.named()})
		if f.Command == "restart" && all.IsForHosts() {
			forms[i].Label = "Restart a service"
		}
	}
	yours := slices.DeleteFunc(slices.Clone(all), func(op model.Operation) bool { return !offered(op) })
	return reply.Answer{Forms: forms, Text: text + "\nFor the details of a command, type `help COMMAND`.", Groups: grammar.Overview(yours)}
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
