package roles

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/text/printed"
)

// Exports and upgrades of a cluster need SSH from the core to the other nodes without a password. The handbook leaves its
// setup to the administrator (see "Exporting the Data").

var (
	sshCheck  = nodescript.Load("als/ssh_look.sh")
	sshKey    = nodescript.Load("als/ssh_key.sh")
	sshAccept = nodescript.Load("als/ssh_accept.sh")
	sshKnow   = nodescript.Load("als/ssh_know.sh")
)

// publicKey matches an SSH public key. Nothing else may be written to another node's files.
const publicKey = "(ssh-rsa|ssh-ed25519|ecdsa-sha2-nistp[0-9]+) [A-Za-z0-9+/]{40,}=*"

// coreReachesAll logs in from the core to every other node.
var coreReachesAll = model.Task{
	Name: "the core reaches every node by SSH without a password", Key: "ssh", On: "{ASKING}",
	Run:    precheck.SSHScript.Command("{OTHERS}"),
	Expect: model.Expect{Match: "^bad=$", Else: "the core can't reach {bad} by SSH"}, Limit: 15 * time.Minute,
}

const sshSetupCaution = "This command always needs approval. " +
	"Before you approve, compare the key's fingerprint with the one on the core's console."

// SSHSetup is `ssh setup`, which lets the core log in to every node without a password. If the core has no key, the first run only
// makes one, because approvers must see the key before the nodes accept it.
var SSHSetup = model.Operation{
	Name: "ssh setup", Family: familyRoles, Effect: model.FixedEffect(sshSetupTasks.Effect), Survey: true,
	// Approval is always needed: whoever controls the core chooses the key that every node will accept.
	Guarded: true,
	Summary: "let the core reach every node by SSH without a password",
	Listing: model.HelpListing{Topic: model.TopicSetup, Rank: 30, Text: "let the core reach all nodes"},
	Detail: "alsbot adds the core's public key to each node's authorized_keys. " +
		"It also reads each node's host keys on that node, and adds them to the core's known_hosts.\n" +
		"Nothing is overwritten. If the core already has a different host key for a node, you have to correct that yourself.\n" +
		"If the core has no key yet, the first run only creates one.\n" +
		sshSetupCaution,
	Cautions: []string{sshSetupCaution},
	Proof:    "the core logs in to every node without a prompt.",
	Example:  "ssh setup @prod",
	Loses:    "Whoever controls the core then controls every node",
	Asks:     "Let the core of {@} log in to every node without a password",
	Checks:   procedure.Checks(sshSetupTasks),
	Plan:     procedure.Plan(sshSetupTasks),
	Judge:    procedure.Judge,
}

var sshSetupTasks = procedure.Procedure{
	Effect: model.Change,
	Once:   true, Words: sshPlaceholders,
	Facts: []model.Fact{{Key: "key", Name: "the core's key", Value: "{FINGERPRINT}"}, {Key: "nodes", Name: "nodes", Value: "{AWAY}"}},
	Checks: []model.Task{{
		Name: "every node has a host key", Key: "keys", On: "all", Run: sshCheck.Command(), Level: model.Stop,
		Expect: model.Expect{Match: "^(rsa|ecdsa|ed25519)=" + publicKey + "$", Else: "the host keys of {HERE} couldn't be read",
			Fix: "Check that the node is reachable, then try again", Also: []model.Expect{
				{Match: "^own=(" + publicKey + ")?$", Else: "the public key of {HERE} can't be read", Fix: "Look at ~/.ssh there"}}},
	}},
	Steps: []model.Task{
		{Name: "make a key for the core", Key: "core-key", On: "{KEYLESS}", Run: sshKey.Command("core-of-{CLUSTER}")},
		{Name: "accept the core's key", Key: "accept", On: "{AWAY}", Run: sshAccept.Command("{KEY} core-of-{CLUSTER}")},
		{Name: "tell the core the nodes' host keys", Key: "known-hosts", On: "{ASKING}", Run: sshKnow.Command("{HOSTS}")},
	},
	Verify: []model.Task{coreReachesAll, {
		Name: "the core has a key, which the nodes don't accept yet", Key: "keys", On: "{KEYLESS}", Run: sshCheck.Command(),
		Expect: model.Expect{Match: "^own=" + publicKey + "$", Else: "the core has no key", Then: "ssh setup"},
	}},
}

// sshPlaceholders returns the placeholders for the commands of `ssh setup`, which lets the core log in to the other nodes. rs contains the
// results of the checks, and is nil before they ran. A command whose placeholder names no node doesn't run.
//
//   - {ASKING} is the core if it has an SSH key, and {KEYLESS} is the core if it has none.
//   - {OTHERS} lists all nodes but the core.
//   - {AWAY} lists the nodes that the core can't reach yet, and {HOSTS} their host keys.
func sshPlaceholders(_ model.Request, c model.Cluster, rs model.Results) (model.Placeholders, error) {
	otherNodes := slices.DeleteFunc(c.NodeNames(), func(ip string) bool { return c.StepNode(ip) == model.Core })
	values := model.Placeholders{"{ASKING}": {model.Core}, "{KEYLESS}": nil, "{OTHERS}": otherNodes}

	// Without a list of nodes, "every node" would mean only the core.
	if err := c.RequireListedNode(""); err != nil {
		return values, err
	}
	if rs == nil {
		return values, nil
	}

	reached, _ := rs.Find(coreReachesAll.Key, model.Core)
	keys, _ := rs.Find("keys", model.Core)
	coreKeys := model.KeyValues(keys.Output)

	// The core has no key of its own, so this run only makes one.
	if coreKeys["own"] == "" {
		values["{ASKING}"] = nil
		values["{KEYLESS}"] = []string{model.Core}
		values["{AWAY}"] = nil
		values["{FINGERPRINT}"] = []string{"a new one, in ~/.ssh/id_rsa"}
		return values, nil
	}

	values["{KEY}"] = []string{coreKeys["own"]}
	values["{FINGERPRINT}"] = []string{printed.QuotedName(cmp.Or(coreKeys["fingerprint"], coreKeys["own"]), 200)}
	// The check prints the unreachable nodes as bad=IP IP.
	values["{AWAY}"] = strings.Fields(model.KeyValues(reached.Output)["bad"])
	for _, ip := range values["{AWAY}"] {
		keys, _ := rs.Find("keys", c.StepNode(ip))
		for _, kind := range []string{"rsa", "ecdsa", "ed25519"} {
			if key := model.KeyValues(keys.Output)[kind]; key != "" {
				values["{HOSTS}"] = append(values["{HOSTS}"], ip+" "+key)
			}
		}
	}

	return values, nil
}
