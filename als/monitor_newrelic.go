package als

import (
	_ "embed" // the scripts that run on a node
	"strings"
	"time"
)

// The ALS handbook installs New Relic's server agent on every node. The vendor
// has retired it, so the config names package, source and steps.

//go:embed node/newrelic_install.sh
var newrelicInstall string

//go:embed node/newrelic_probe.sh
var newrelicProbe string

const secretNewRelic = "monitoring.newrelic.license_key"

// Agent is the monitoring agent that the config describes.
type Agent struct {
	Key     bool     `json:"key"` // whether the config has a licence key; the key itself is never here
	Package string   `json:"package,omitempty"`
	Source  string   `json:"source,omitempty"`
	Install []string `json:"install,omitempty"` // commands, run as root
	Config  string   `json:"config,omitempty"`  // the file on the node that gets the key
	Start   string   `json:"start,omitempty"`
	Process string   `json:"process,omitempty"`
}

var opNewRelicInstall = Operation{
	Name: "monitor newrelic install", Family: familyMonitor, Agent: true, Effect: always(newRelicTasks.Effect), Survey: true,
	Summary: "install New Relic's server agent on every node and start it",
	Listing: Listing{Topic: TopicSetup, Rank: 110, Text: "install the agent"},
	Detail: "Set monitoring.newrelic.license_key in alsbot's config. " +
		"Because the vendor has retired the agent, you can also set its package, source and steps there.\n" +
		"Each node gets the key on a command's stdin: it is never in an argument, output or record. Needs sudo without a password, or root.\n" +
		"alsbot skips nodes where the agent already runs with this key.",
	Proof:   "on every node, a new check finds the agent running, and its config has the key and is unreadable to other users.",
	Example: "monitor newrelic install @prod",
	Shows:   shows("monitor status"),
	Checks:  procedureChecks(newRelicTasks),
	Plan:    procedurePlan(newRelicTasks),
	Judge:   procedureJudge(newRelicTasks),
}

var newRelicTasks = Procedure{
	Effect: Change,
	Words: func(_ Request, c Cluster, _ Results) (placeholders, error) {
		a := c.Agent
		if !a.Key {
			return nil, refuse(Advise("Set %s in alsbot's config, or ALSBOT_MONITORING__NEWRELIC__LICENSE_KEY, and restart alsbot.", secretNewRelic),
				"there is no licence key for New Relic")
		}
		w := placeholders{"{PROCESS}": {a.Process}, "{FILE}": {a.Config}, "{SOURCE}": {a.Source}, "{START}": {a.Start}, "{PACKAGE}": {a.Package}}
		for _, line := range a.Install {
			w["{INSTALL}"] = append(w["{INSTALL}"], strings.ReplaceAll(line, "{package}", a.Package))
		}
		return w, nil
	},
	Facts:  []Fact{{"package", "package", "{PACKAGE}"}, {"source", "source", "{SOURCE}"}},
	Checks: []Task{sudoTask("all")},
	Steps: []Task{
		{Name: "install the agent", Key: "agent-install", On: "all", Secret: secretNewRelic, Limit: 30 * time.Minute,
			Run:      script(newrelicInstall, "alsbot-newrelic", "{PROCESS}", "{FILE}", "{SOURCE}", "{START}", "{INSTALL}"),
			Tolerate: true, Expect: Expect{Counts: true}}, // if one node fails, the others still get the agent
		removeTask("agent-key-copy", "all", "{FILE}.alsbot"),
	},
	Verify: []Task{{
		Name: "the agent runs, and its key is private", Key: "agent", On: "all",
		Run:      script(newrelicProbe, "alsbot-agent", "{PROCESS}", "{FILE}"),
		Patience: 10 * time.Second,
		Expect: Expect{Match: "^agent=yes$", Else: "no agent runs on {HERE}", Also: []Expect{
			{Match: "^key=yes$", Else: "the agent runs on {HERE}, but its licence key is {key}"},
			{Match: "^mode=[0-7]*0$", Else: "everyone on {HERE} can read the agent's config"},
		}},
	}},
}
