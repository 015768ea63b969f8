package als

import (
	_ "embed" // the script that runs on a node
	"maps"
	"slices"

	"alsbot/als/kato"
)

// Filesystem quotas: without them the limits of the filesystem service and of
// containers are not enforced.

//go:embed node/quota_enable.sh
var quotaEnable string

var (
	quotaParam = []Param{{Name: "PATH", Kind: KindPath, Help: "any directory on the filesystem"}}
	quotaNode  = nodeFlag("this node; needed where there are several")
)

// aFilesystem expects an answer about the filesystem of a directory.
func aFilesystem(also ...Expect) Expect {
	return Expect{Match: "^mount=/", Else: "there is no directory {PATH} on {HERE}", Fix: "Mount the filesystem first", Also: also}
}

// quotasOn looks at a filesystem. Its quotas can only be on if it is mounted with them.
var quotasOn = Task{
	Name: "quotas are on, and set in the boot script", Key: "quota", On: "{NODE}", Run: script(placeProbe, "alsbot-place", "{PATH}"),
	Expect: aFilesystem(
		Expect{Match: "^quotas=on$", Else: "quotas of {mount} are {quotas}"},
		Expect{Match: "^block=", Else: "quotas of {mount} are on, but the boot script does not turn them on"},
		Expect{Match: "^block=yes$", Else: "quotas of {mount} are on, but the boot script may exit before it turns them on"}),
}

// quotaSteps turn quotas on, after the steps before them.
var quotaSteps = []Task{
	{Name: "enable quotas", Key: "quota-enable", On: "{NODE}", Run: script(quotaEnable, "alsbot-quota", "{MOUNT}", "{RUN}")},
	removeTask("boot-script-copy", "{NODE}", "/etc/init.d/setup_helion_lxc.alsbot", "/etc/init.d/setup_stackato_lxc.alsbot"),
}

var opQuotaEnable = Operation{
	Name: "quota enable", Family: familyStorage, Effect: always(quotaTasks.Effect), Survey: true,
	Shell:   []string{"mount -o remount,usrjquota=aquota.user,grpjquota=aquota.group,jqfmt=vfsv0", "quotacheck -vgumb", "quotaon -v"},
	Summary: "turn a filesystem's quotas on, now and after every reboot",
	Listing: Listing{Topic: TopicSetup, Rank: 90, Text: "turn quotas on"},
	Detail: "alsbot remounts the filesystem with quota options, checks it and turns its quotas on. " +
		"A block in the boot script repeats this.\n" +
		"alsbot keeps the boot script's previous version next to it. Needs sudo without a password, or root.",
	Proof:   "a new check finds the quotas in the mount options, `quotaon -p` and the boot script.",
	Example: "quota enable /mnt/containers --node 10.0.0.12 @prod",
	Params:  quotaTasks.Params,
	Flags:   quotaNode,
	Shows: func(r Request) []string {
		return []string{Command(Request{Operation: "quota status", Args: r.Args, Flags: r.Plain().Flags})}
	},
	Checks: procedureChecks(quotaTasks),
	Plan:   procedurePlan(quotaTasks),
	Judge:  procedureJudge(quotaTasks),
}

var quotaTasks = Procedure{
	Effect: Change,
	Params: quotaParam,
	Once:   true,
	Words: func(r Request, c Cluster, rs Results) (placeholders, error) {
		node, err := namedNode(r, c)
		seen, _ := rs.Find(quotasOn.Key, c.at(node))
		return placeholders{"{NODE}": {node}, "{MOUNT}": {keyValues(seen.Output)["mount"]}}, err
	},
	Facts: []Fact{{"node", "node", "{NODE}"}, {"filesystem", "filesystem", "{MOUNT}"}},
	Checks: []Task{
		{Name: "it is an ext filesystem of its own", Key: quotasOn.Key, On: "{NODE}", Run: quotasOn.Run, Level: Stop, Expect: aFilesystem(
			Expect{Match: "^(mount=/.|real=/$)", Else: "{PATH} has no filesystem of its own",
				Fix: "Mount one there first, or name / if you mean the root"},
			Expect{Match: "^type=ext", Else: "{mount} is a {type} filesystem, but these quotas need ext3 or ext4", Fix: "Use an ext4 filesystem"})},
		{Name: "it is mounted after a reboot", Key: quotasOn.Key, On: "{NODE}", Run: quotasOn.Run, Level: Warn,
			Expect: Expect{Match: "^fstab=yes$", Else: "/etc/fstab on {HERE} doesn't mount it after a reboot"}},
		sudoTask("{NODE}"),
	},
	Steps:  quotaSteps,
	Verify: []Task{quotasOn},
}

var opQuotaStatus = Operation{
	Name: "quota status", Family: familyStorage, Effect: always(Read), Survey: true,
	Summary: "show whether a filesystem's quotas are on, and set in the boot script",
	Listing: Listing{Topic: TopicSetup, Rank: 80, Text: "whether quotas are on"},
	Example: "quota status /mnt/containers --node 10.0.0.12 @prod",
	Params:  quotaParam,
	Flags:   quotaNode,
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		node, err := namedNode(r, c)
		return readPlan(r, stepID{quotasOn.Key, "look at the filesystem"}.probe(c.at(node), script(placeProbe, "alsbot-place", r.Arg(0)))), err
	},
	Judge: func(r Request, c Cluster, _ Plan, rs Results) Verdict {
		probe, _ := rs.Find(quotasOn.Key, "")
		want := aFilesystem()
		if f, failed := whyFailed(probe, expectationOf(Step{Expect: want.filled(placeholders{"{PATH}": r.Args})})); failed {
			return Verdict{Outcome: Failed, Summary: fullSentence(f.reason), Next: f.Fix.Or(ReadOutput)}
		}
		var rows [][]string
		seen := keyValues(probe.Output)
		for _, key := range slices.Sorted(maps.Keys(seen)) {
			rows = append(rows, []string{key, kato.Printable(seen[key], 160)})
		}
		v := Verdict{Outcome: Succeeded, Whole: true, Report: table(rows), Summary: capitalized(quotasOn.Name) + "."}
		if f, off := whyFailed(probe, expectationOf(Step{Expect: &quotasOn.Expect})); off {
			v.Concern, v.Summary = true, fullSentence(f.reason)
			v.Next = offer("To turn them on, type %s.", c.command(Command(Request{Operation: "quota enable", Args: r.Args, Flags: r.Flags})))
		}
		return v
	},
}
