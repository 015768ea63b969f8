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

// help answers `help` and `help TOPIC`. In Slack, the overviews list only the commands that are offered to the person.
func (c call) help(ctx context.Context) (reply.Answer, error) {
	topic := strings.Join(c.req.Args, " ")
	visible, err := c.Rights.Visible(ctx, c.By, access.AllClusters)
	if err != nil {
		return reply.Answer{}, err
	}

	isOffered := c.Rights.Offered(ctx, c.By, visible)
	commands := visible.Catalogue(c.Rights.CommandsFor(ctx, c.By, c.Commands, c.named(), c.Origin.Channel))
	var offered model.Catalogue
	for _, op := range commands {
		if isOffered(op) {
			offered = append(offered, op)
		}
	}

	if c.By.Source == runs.FromSlack {
		if topic == "" {
			return c.helpByTask(ctx, offered), nil
		}
		if grammar.AsksForAll(commands, topic) {
			return reply.Answer{Text: "These are all your commands." + helpOnOne + c.groupsHint(visible),
				Groups: grammar.Overview(offered)}, nil
		}
	}

	text, err := grammar.Help(commands, topic)
	if err != nil {
		return reply.Answer{}, err
	}

	ans := reply.Answer{Pre: text}
	op, isCommand := commands.Find(strings.ToLower(topic))
	hasForm := isCommand && !op.Builtin
	if hasForm && isOffered(op) {
		ans.Forms = []reply.Filled{{Label: "Fill in the example", Command: op.Example}}
	}
	return ans, nil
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

// helpByTask answers `help` in Slack with the everyday commands among those offered to the person, and a button for each common task.
func (c call) helpByTask(ctx context.Context, offered model.Catalogue) reply.Answer {
	text := strings.TrimSpace(c.accessSentence(ctx) + " These are the commands of every day." + helpOnOne)
	var forms []reply.Filled
	for _, task := range commonTasks {
		op, isOffered := grammar.Meant(offered, task.Command)
		hasButton := slices.ContainsFunc(forms, func(form reply.Filled) bool { return form.Label == task.Label })
		if !isOffered || hasButton { // Two commands are labeled "Back up", and the first one that is offered gets the button.
			continue
		}
		if op.Name == "restart" && offered.IsForHosts() {
			task.Label = "Restart a service"
		}
		forms = append(forms, reply.Filled{Label: task.Label,
			Command: model.Request{Operation: task.Command, Cluster: c.named()}.Command()})
	}

	helpAll := model.Request{Operation: "help", Args: []string{grammar.TopicAll}, Cluster: c.named()}.Command()
	return reply.Answer{Text: text, Groups: grammar.EveryDay(offered), Forms: forms,
		Buttons: []reply.Filled{{Label: fmt.Sprintf("All %d commands", len(offered)), Command: helpAll}},
		Small:   "The other buttons open forms. Nothing runs until you submit one."}
}

// groupsHint returns a line about groups, for a person who sees more than one cluster.
func (c call) groupsHint(visible access.Clusters) string {
	// If a cluster is named `all`, there is no group of that name.
	if _, taken := c.Config.Cluster(config.GroupAll); taken || len(visible) < 2 {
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

	abilities := []struct {
		role reply.Role
		text string
	}{{reply.Viewer, "read"}, {reply.Operator, "request changes"}, {reply.Approver, "approve other people's requests"}}

	var allowed []string
	for _, ability := range abilities {
		if ok, err := c.Rights.May(ctx, c.By, ability.role, cluster, access.Cached); err == nil && ok {
			allowed = append(allowed, ability.text)
		}
	}

	if len(allowed) == 0 {
		return ""
	}
	return "On @" + cluster + " you can " + english.WordSeries(allowed, "and") + "."
}

// whoami answers `whoami` with a table of the person's roles on each cluster. It doesn't reveal clusters that the person can't access.
func (c call) whoami(ctx context.Context) (reply.Answer, error) {
	intro := "You are " + c.By.Name() + ". "
	if c.By.Source == runs.FromSlack {
		// If this lookup fails, the table shows the roles as unknown.
		if person, err := c.Rights.Directory.Person(ctx, c.By.ID, access.Cached); err == nil {
			if refusal := person.Membership.Refusal(); refusal != nil {
				return reply.Answer{Text: intro + refusal.Error() + "."}, nil
			}
		}
	}

	roles := []reply.Role{reply.Viewer, reply.Operator, reply.Approver}
	rulings := c.Rights.Check(ctx, c.By, access.Cached, c.Rights.OnEachCluster(roles...)...) // For each cluster, one ruling per role.
	members, _ := c.Config.Group(c.req.Group)
	isLimitedToGroup := c.req.Group != config.GroupAll && len(members) > 0

	t := newTable("CLUSTER", "VIEWER", "OPERATOR", "APPROVER")
	hasRows := false
	var accessible []string
	for i, cluster := range c.Config.Clusters {
		if isLimitedToGroup && !access.Clusters(members).Has(cluster.Name) {
			continue
		}

		cells, hasRole, isUnknown := describeRulings(rulings[i*len(roles) : (i+1)*len(roles)])
		if hasRole || isUnknown {
			t.row(append([]string{"@" + cluster.Name}, cells...)...)
			hasRows = true
		}
		if hasRole {
			accessible = append(accessible, cluster.Name)
		}
	}

	if !hasRows {
		return reply.Answer{Text: intro + "You have no access to any cluster. The `access` section of alsbot's config controls this."}, nil
	}
	return t.answer(strings.TrimSpace(intro + "Viewers can only read, operators can request commands, approvers can approve. " +
		"`access` in alsbot's config sets who can do what.\n" + policy.Rules{Config: c.Config}.DescribeRules(accessible))), nil
}

// describeRulings returns a table cell for each ruling about a role. anyGranted is true if the person has one of the roles, and
// anyUnknown if the lookup of a role failed.
func describeRulings(rulings []access.Ruling) (cells []string, anyGranted, anyUnknown bool) {
	for _, ruling := range rulings {
		switch {
		case ruling.Err != nil:
			cells = append(cells, "unknown (Slack didn't answer)")
			anyUnknown = true
		case ruling.Refusal == nil:
			cells = append(cells, "yes")
			anyGranted = true
		default:
			cells = append(cells, "no")
		}
	}
	return cells, anyGranted, anyUnknown
}
