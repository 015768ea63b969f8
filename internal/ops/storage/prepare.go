package storage

import (
	_ "embed" // The directive go:embed needs this import.
	"path"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/ops/procedure"
	"alsbot/internal/planning/precheck"
)

var storageProbe = nodescript.Load("als/storage_probe.sh")

var storagePrepare = nodescript.Load("als/storage_prepare.sh")

const flagDevice = "device"

var volumeMounted = model.Task{
	Name: "the volume is mounted, now and after a reboot", Key: "device", On: "{NODE}",
	Run: storageProbe.Command("{PATH}", "{DEVICE}"),
	Expect: model.Expect{
		Match: "^mounted={PATH}$", Else: "{DEVICE} isn't mounted at {PATH}",
		Also: []model.Expect{{Match: "^fstab=yes$", Else: "/etc/fstab doesn't mount {PATH} after a reboot"}},
	},
}

// Prepare is the operation `storage prepare`. It sets up a volume for the data that `relocate` moves, which the ALS handbook
// leaves to the administrator (see "Relocating Services, Droplets, and Containers").
var Prepare = model.Operation{
	Name: "storage prepare", Family: familyStorage, Effect: model.FixedEffect(storageTasks.Effect), Survey: true,
	Summary: "make a filesystem on an empty volume, and mount it with quotas",
	Listing: model.HelpListing{Topic: model.TopicSetup, Rank: 40, Text: "format and mount a volume"},
	Detail: "alsbot formats only an empty device. " +
		"It mounts an existing ext3 or ext4 filesystem unchanged, and refuses any other content.\n" +
		"It then creates a directory such as PATH/services for each kind of data that `relocate` can move on this node. " +
		"It skips this if PATH itself has such a name.\n" +
		"alsbot keeps a copy of the previous /etc/fstab next to the new one. " +
		"The login user must be root, or have sudo without a password.",
	Proof:   "the device is mounted at PATH, /etc/fstab has its line, and its quotas are on.",
	Example: "storage prepare /mnt/data --device /dev/vdb --node 10.0.0.11 @prod",
	Asks:    "Set up {device} as {PATH} on {target}",
	Params:  storageTasks.Params,
	Flags: append([]model.Flag{{Name: flagDevice, Kind: model.KindPath, Required: true, Help: "the whole volume, such as /dev/vdb"}},
		quotaNode...),
	Checks: procedure.Checks(storageTasks),
	Plan:   procedure.Plan(storageTasks),
	Judge:  procedure.Judge,
}

var storageTasks = procedure.Procedure{
	Effect: model.Change,
	Params: []model.Param{{Name: "PATH", Kind: model.KindPath, Help: "the mount point: a new or empty directory"}},
	Once:   true, Words: storageWords,
	Facts: []model.Fact{{Key: "node", Name: "node", Value: "{NODE}"}, {Key: "device", Name: "device", Value: "{DEVICE}"},
		{Key: "holds", Name: "it holds", Value: "{HOLDS}"}, {Key: "to", Name: "mounted at", Value: "{PATH}"}},
	Checks: []model.Task{procedure.SudoTask("{NODE}"), {
		Name: "the volume and its directory can be used", Key: volumeMounted.Key, On: "{NODE}", Run: volumeMounted.Run, Level: model.Stop,
		Expect: model.Expect{Match: "^size=", Else: "there is no device {DEVICE} on {HERE}", Fix: "To list them, run lsblk on the node",
			Also: []model.Expect{
				{Match: "^device=(empty|ext3|ext4)$", Else: "{DEVICE} on {HERE} isn't empty: it holds {device}",
					Fix: "Use an empty volume, or clear this one on the node if no one needs its data"},
				{Match: "^mounted=({PATH})?$", Else: "{DEVICE} is mounted at {mounted}", Fix: "Name that directory, or unmount it first"},
				{Match: "^fstab=(yes|nobootwait)?$", Else: "/etc/fstab on {HERE} has another line for {PATH} or {DEVICE}",
					Fix: "Correct that line on the node first"},
				{Match: "^fstab=(yes)?$", Else: "the line for {PATH} in /etc/fstab has the option nobootwait, with which {HERE} can't mount it",
					Fix: "Remove nobootwait from that line"},
				{Match: "^(mounted=/.*|place=missing|place=0)$", Else: "{PATH} on {HERE} isn't an empty directory",
					Fix: "Choose a new or empty directory"},
			}},
	}},
	Steps: append([]model.Task{
		{Name: "make the filesystem and mount it", Key: "storage", On: "{NODE}",
			Run: storagePrepare.Command("{PATH}", "{DEVICE}", "{HOLDS}", "{RUN}", "{DIRECTORIES}")},
		procedure.RemoveTask("fstab-copy", "{NODE}", "/etc/fstab.alsbot"),
	}, quotaSteps...),
	Verify: []model.Task{volumeMounted, quotasOn},
}

// storageWords returns the placeholders for the commands of `storage prepare`, which formats and mounts a volume. {HOLDS} is what a check
// found on the device, such as "empty" or "ext4". It refuses a device outside /dev, and a directory of the operating system.
func storageWords(r model.Request, c model.Cluster, rs model.Results) (model.Placeholders, error) {
	mountPoint := r.Arg(0)
	device := r.Flag(flagDevice)
	if !strings.HasPrefix(device, "/dev/") {
		return nil, model.Refuse(model.Advise("Name it as %s on the node does, such as /dev/vdb.", model.Typed("lsblk")),
			"%s isn't a device", device)
	}
	if systemDir, isSystem := precheck.SystemDir(mountPoint); isSystem {
		return nil, model.Refuse(model.Advise("Choose another directory, such as /mnt/data."),
			"%s is part of the node's operating system (%s)", mountPoint, systemDir)
	}

	ip, err := r.NamedNode(c)
	if err != nil {
		return nil, err
	}

	node, _ := c.Node(ip)
	volumeCheck, _ := rs.Find(volumeMounted.Key, c.StepNode(ip))
	return model.Placeholders{
		"{NODE}":        {ip},
		"{DEVICE}":      {device},
		"{MOUNT}":       {mountPoint},
		"{HOLDS}":       {model.KeyValues(volumeCheck.Output)["device"]},
		"{DIRECTORIES}": {strings.Join(dataDirectories(mountPoint, node.Roles), " ")},
	}, nil
}

// dataDirectories returns the directories to create below a mount point: one for each kind of data that a node with these roles holds.
// It returns none if the mount point itself is named after a kind of data.
func dataDirectories(mountPoint string, nodeRoles []string) (directories []string) {
	kinds := []string{"services", "droplets", "containers"}
	if slices.Contains(kinds, path.Base(mountPoint)) {
		return nil
	}

	isOnNode := func(role string) bool { return slices.Contains(nodeRoles, role) }
	for _, kind := range kinds {
		if slices.ContainsFunc(dataRoles["relocate "+kind], isOnNode) {
			directories = append(directories, kind)
		}
	}

	return directories
}
