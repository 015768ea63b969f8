package storage

import (
	_ "embed" // The directive go:embed needs this import.
	"maps"
	"slices"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

var quotaEnable = nodescript.Load("als/quota_enable.sh")

var (
	quotaParam = []model.Param{{Name: "PATH", Kind: model.KindPath, Help: "any directory on the filesystem"}}
	quotaNode  = model.NodeFlag("the node; required if the cluster has several")
)

// expectFilesystem expects that place_probe.sh found the filesystem of a directory. also contains further expectations.
func expectFilesystem(also ...model.Expect) model.Expect {
	return model.Expect{Match: "^mount=/", Else: "there is no directory {PATH} on {HERE}", Fix: "Mount the filesystem first", Also: also}
}

// quotasOn checks that a filesystem's quotas are on, and that the boot script turns them on.
var quotasOn = model.Task{
	Name: "quotas are on, and set in the boot script", Key: "quota", On: "{NODE}", Run: placeProbe.Command("{PATH}"),
	Expect: expectFilesystem(
		model.Expect{Match: "^quotas=on$", Else: "quotas of {mount} are {quotas}"},
		model.Expect{Match: "^block=", Else: "quotas of {mount} are on, but the boot script does not turn them on"},
		model.Expect{Match: "^block=yes$", Else: "quotas of {mount} are on, but the boot script may exit before it turns them on"}),
}

// quotaSteps turn quotas on. They are also the last steps of `storage prepare`.
var quotaSteps = []model.Task{
	{Name: "enable quotas", Key: "quota-enable", On: "{NODE}", Run: quotaEnable.Command("{MOUNT}", "{RUN}")},
	procedure.RemoveTask("boot-script-copy", "{NODE}", "/etc/init.d/setup_helion_lxc.alsbot", "/etc/init.d/setup_stackato_lxc.alsbot"),
}

// QuotaEnable is the operation `quota enable`. Without quotas, the disk limits of the filesystem service and of containers are not
// enforced.
var QuotaEnable = model.Operation{
	Name: "quota enable", Family: familyStorage, Effect: model.FixedEffect(quotaTasks.Effect), Survey: true,
	Shell:   []string{"mount -o remount,usrjquota=aquota.user,grpjquota=aquota.group,jqfmt=vfsv0", "quotacheck -vgumb", "quotaon -v"},
	Summary: "turn a filesystem's quotas on, now and after every reboot",
	Listing: model.HelpListing{Topic: model.TopicSetup, Rank: 90, Text: "turn quotas on"},
	Detail: "alsbot remounts the filesystem with quota options, checks it, and turns its quotas on. " +
		"It adds a block to the boot script that does the same after a reboot.\n" +
		"alsbot keeps a copy of the previous boot script next to the new one. " +
		"The login user must be root, or have sudo without a password.",
	Proof:   "the mount options, `quotaon -p` and the boot script all show the quotas.",
	Example: "quota enable /mnt/containers --node 10.0.0.12 @prod",
	Params:  quotaTasks.Params,
	Flags:   quotaNode,
	Shows: func(r model.Request) []string {
		return []string{model.Request{Operation: "quota status", Args: r.Args, Flags: r.Plain().Flags}.Command()}
	},
	Checks: procedure.Checks(quotaTasks),
	Plan:   procedure.Plan(quotaTasks),
	Judge:  procedure.Judge,
}

var quotaTasks = procedure.Procedure{
	Effect: model.Change,
	Params: quotaParam,
	Once:   true,
	Words: func(r model.Request, c model.Cluster, rs model.Results) (model.Placeholders, error) {
		node, err := r.NamedNode(c)
		if err != nil {
			return nil, err
		}

		res, _ := rs.Find(quotasOn.Key, c.StepNode(node))
		return model.Placeholders{"{NODE}": {node}, "{MOUNT}": {model.KeyValues(res.Output)["mount"]}}, nil
	},
	Facts: []model.Fact{{Key: "node", Name: "node", Value: "{NODE}"}, {Key: "filesystem", Name: "filesystem", Value: "{MOUNT}"}},
	Checks: []model.Task{
		{Name: "it is an ext filesystem of its own", Key: quotasOn.Key, On: "{NODE}", Run: quotasOn.Run, Level: model.Stop,
			Expect: expectFilesystem(
				model.Expect{Match: "^(mount=/.|real=/$)", Else: "{PATH} has no filesystem of its own",
					Fix: "Mount one there first, or name / if you mean the root"},
				model.Expect{Match: "^type=ext", Else: "{mount} is a {type} filesystem, but these quotas need ext3 or ext4",
					Fix: "Use an ext4 filesystem"})},
		{Name: "it is mounted after a reboot", Key: quotasOn.Key, On: "{NODE}", Run: quotasOn.Run, Level: model.Warn,
			Expect: model.Expect{Match: "^fstab=yes$", Else: "/etc/fstab on {HERE} doesn't mount it after a reboot"}},
		procedure.SudoTask("{NODE}"),
	},
	Steps:  quotaSteps,
	Verify: []model.Task{quotasOn},
}

// QuotaStatus is the operation `quota status`.
var QuotaStatus = model.Operation{
	Name: "quota status", Family: familyStorage, Effect: model.FixedEffect(model.Read), Survey: true,
	Summary: "show whether a filesystem's quotas are on, now and after a reboot",
	Listing: model.HelpListing{Topic: model.TopicSetup, Rank: 80, Text: "whether quotas are on"},
	Example: "quota status /mnt/containers --node 10.0.0.12 @prod",
	Params:  quotaParam,
	Flags:   quotaNode,
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		node, err := r.NamedNode(c)
		if err != nil {
			return model.Plan{}, err
		}

		id := model.StepID{Key: quotasOn.Key, Label: "look at the filesystem"}
		return model.NewReadPlan(r, id.Probe(c.StepNode(node), placeProbe.Command(r.Arg(0)))), nil
	},
	Judge: judgeQuotaStatus,
}

// judgeQuotaStatus shows what the probe found out about a directory's filesystem. The run fails if there is no such directory.
// Quotas that are off, now or after a reboot, are a concern.
func judgeQuotaStatus(r model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	res, _ := rs.Find(quotasOn.Key, "")
	exists := procedure.FillExpect(expectFilesystem(), model.Placeholders{"{PATH}": r.Args})
	if f, failed := failure.Why(res, failure.ExpectationOf(model.Step{Expect: exists})); failed {
		return model.Verdict{Outcome: model.Failed, Summary: prose.Sentence(f.Reason), Next: f.Fix.Or(model.ReadOutput)}
	}

	var rows [][]string
	values := model.KeyValues(res.Output)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		rows = append(rows, []string{key, printed.Printable(values[key], 160)})
	}

	v := model.Verdict{Outcome: model.Succeeded, Whole: true, Report: prose.Table(rows), Summary: prose.Capitalized(quotasOn.Name) + "."}
	if f, areOff := failure.Why(res, failure.ExpectationOf(model.Step{Expect: &quotasOn.Expect})); areOff {
		enable := model.Request{Operation: "quota enable", Args: r.Args, Flags: r.Flags}
		v.Concern = true
		v.Summary = prose.Sentence(f.Reason)
		v.Next = model.OfferTo("turn them on", c.Command(enable.Command()))
	}

	return v
}
