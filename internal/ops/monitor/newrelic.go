package monitor

import (
	_ "embed" // The directive go:embed needs this import.
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/ops/procedure"
)

// The ALS handbook installs New Relic's server agent on every node. The vendor retired that agent, so the config names its package,
// its source and the steps that install it.

var newrelicInstall = nodescript.Load("als/newrelic_install.sh")

var newrelicProbe = nodescript.Load("als/newrelic_probe.sh")

const secretNewRelic = "monitoring.newrelic.license_key"

const newRelicCaution = "Set monitoring.newrelic.license_key in alsbot's config. " +
	"New Relic has retired this agent, so the config also lets you set its package, source and installation steps."

// NewRelicInstall is the operation `monitor newrelic install`.
var NewRelicInstall = model.Operation{
	Name: "monitor newrelic install", Family: familyMonitor, Agent: true, Effect: model.FixedEffect(newRelicTasks.Effect), Survey: true,
	Summary: "install New Relic's server agent on every node and start it",
	Listing: model.HelpListing{Topic: model.TopicSetup, Rank: 110, Text: "install the agent"},
	Detail: newRelicCaution + "\n" +
		"alsbot sends the key to each node on stdin, so the key never appears in an argument, output or record. " +
		"Nodes where the agent already runs with this key are skipped.\n" +
		"The login user must be root, or have sudo without a password.",
	Cautions: []string{newRelicCaution},
	Proof:    "the agent is running on every node, its config contains the key, and other users can't read that config.",
	Example:  "monitor newrelic install @prod",
	Shows:    model.FixedShows("monitor status"),
	Checks:   procedure.Checks(newRelicTasks),
	Plan:     procedure.Plan(newRelicTasks),
	Judge:    procedure.Judge,
}

var newRelicTasks = procedure.Procedure{
	Effect: model.Change,
	Words: func(_ model.Request, c model.Cluster, _ model.Results) (model.Placeholders, error) {
		agent := c.Agent
		hasLicenseKey := agent.Key
		if !hasLicenseKey {
			return nil, model.Refuse(model.Advise("Set %s in alsbot's config, or ALSBOT_MONITORING__NEWRELIC__LICENSE_KEY, and restart alsbot.",
				secretNewRelic),
				"there is no licence key for New Relic")
		}

		values := model.Placeholders{"{PROCESS}": {agent.Process}, "{FILE}": {agent.Config}, "{SOURCE}": {agent.Source},
			"{START}":   {agent.Start},
			"{PACKAGE}": {agent.Package}}
		for _, line := range agent.Install {
			values["{INSTALL}"] = append(values["{INSTALL}"], strings.ReplaceAll(line, "{package}", agent.Package))
		}
		return values, nil
	},
	Facts:  []model.Fact{{Key: "package", Name: "package", Value: "{PACKAGE}"}, {Key: "source", Name: "source", Value: "{SOURCE}"}},
	Checks: []model.Task{procedure.SudoTask("all")},
	Steps: []model.Task{
		{Name: "install the agent", Key: "agent-install", On: "all", Secret: secretNewRelic, Limit: 30 * time.Minute,
			Run:      newrelicInstall.Command("{PROCESS}", "{FILE}", "{SOURCE}", "{START}", "{INSTALL}"),
			Tolerate: true, Expect: model.Expect{Counts: true}}, // If one node fails, the others still get the agent.
		procedure.RemoveTask("agent-key-copy", "all", "{FILE}.alsbot"),
	},
	Verify: []model.Task{{
		Name: "the agent runs, and its key is private", Key: "agent", On: "all",
		Run:      newrelicProbe.Command("{PROCESS}", "{FILE}"),
		Patience: 10 * time.Second,
		Expect: model.Expect{Match: "^agent=yes$", Else: "no agent runs on {HERE}", Also: []model.Expect{
			{Match: "^key=yes$", Else: "the agent runs on {HERE}, but its licence key is {key}"},
			{Match: "^mode=[0-7]*0$", Else: "everyone on {HERE} can read the agent's config"},
		}},
	}},
}
