package alsrestore

import (
	"fmt"
	"path"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/precheck"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

// A backup goes back to a node from its best copy, through the alsbot host, so no node needs a route to another one. The bytes go into
// a private directory beside the target. The file gets the target's name once the node has checked its SHA-256.

const flagTo = "to"

// Put is `backups put`, which copies a backup to a node. The SHA-256 that the node computes proves success.
var Put = model.Operation{
	Name: "backups put", Family: archives.Family, Effect: model.FixedEffect(model.Change), Survey: true, Archives: true, AnyCluster: true,
	Purpose: model.KeepsBackups,
	// A copy to a chosen node needs approval, because a backup contains the cluster's passwords and keys.
	GuardedWith:         model.FlagNode,
	Summary:             "copy a backup back to a node",
	Listing:             model.HelpListing{Topic: model.TopicBackup, Rank: 90, Text: "copy a backup to a node"},
	LeavesPartialChange: model.NoStep,
	Detail: "alsbot sends one of its own copies. If it has none, it takes the archive from the node that made it. " +
		"The data passes through the alsbot host, and an interrupted transfer resumes.\n" +
		"Without --to, the file goes to the cluster's backup directory, or else to the login user's home. " +
		"No file is overwritten. Retention doesn't remove the new file, and an import by ID doesn't need it.\n" +
		"The file gets its final name, with mode 0600, only when its SHA-256 on the node matches the record.\n" +
		"ID may be a backup of another cluster, if you are an operator of both.\n" +
		"With --node, approval is always needed, because a backup contains the cluster's passwords and keys.",
	Proof:   "the archive on the node has the recorded SHA-256.",
	Example: "backups put k3v9t2m7xq --to /mnt/nas/restored.tgz @prod",
	Asks:    "Copy {backup} to {target}",
	Params:  archives.IDParam,
	Flags: []model.Flag{
		{Name: model.FlagNode, Kind: model.KindIP, Help: "the node; default: the core"},
		{Name: flagTo, Label: "Target file", Kind: model.KindFile,
			Help: "an absolute path on the node, with the same extension as the backup, such as .tgz"},
	},
	Checks: func(r model.Request, c model.Cluster) ([]model.Step, error) {
		put, err := deliveryOf(r, c)
		if err != nil {
			return nil, err
		}
		return []model.Step{put.Probe()}, nil
	},
	Plan:  planPut,
	Judge: judgePut,
}

// deliveryOf returns the backup that a request names by its ID, and its destination on the node.
// With an error, the result's Archive is still set if the backup is on record.
func deliveryOf(r model.Request, c model.Cluster) (archives.Delivery, error) {
	put := archives.Delivery{Node: importNode(r, c), To: r.Flag(flagTo), Dir: c.BackupDir, Temp: ".alsbot-" + c.Run}
	if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
		return put, err
	}

	var err error
	if put.Archive, err = archives.Usable(c, r.Arg(0)); err != nil {
		return put, err
	}

	put.Base = archives.LocalName(put.Archive)
	if put.To != "" {
		if err := checkExtension(put.Archive, put.To); err != nil {
			return put, err
		}
		put.Dir, put.Base = path.Split(put.To)
		put.Dir = path.Clean(put.Dir)
	}

	if systemDir, isSystemDir := precheck.SystemDir(put.Dir); isSystemDir {
		return put, precheck.RefuseSystemDir(put.Dir, systemDir)
	}
	return put, nil
}

// checkExtension refuses a target that ends neither like the backup's file nor in .tgz. An import needs the ending
// .tgz, and a dump must not get the name of a file that the node acts on, such as authorized_keys.
func checkExtension(a backups.Archive, target string) error {
	ending := archives.CopyEnding(a)
	hasAllowedEnding := strings.HasSuffix(target, ending) || strings.HasSuffix(target, ".tgz")
	hasOriginalName := path.Base(target) == path.Base(a.Path)
	if hasAllowedEnding || hasOriginalName {
		return nil
	}
	return model.Refuse(model.Advise("Type a path such as %s.", target+ending),
		"--to must end in %s for backup %s: %q", ending, a.Run, target)
}

// planPut plans the copy of a backup to a node. The plan has nothing to do if the backup is already at the target.
func planPut(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	put, err := deliveryOf(r, c)
	if err != nil {
		return p, err
	}

	isAtTarget, mount, findings := put.ReadTarget(rs)
	p.Findings = findings
	if isAtTarget {
		p.Nothing = fmt.Sprintf("backup %s is already at %s on %s, with the recorded SHA-256", put.Archive.Run, put.Target(),
			model.NodeName(put.Node))
		return p, nil
	}

	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	p.Findings = append(p.Findings, put.Secrets(c)...)
	p.Findings = append(p.Findings, archives.WarnIfUnverified(put.Archive)...)
	p.Facts = append([]model.Fact{
		{Key: "node", Name: "node", Value: model.NodeName(put.Node)},
		{Key: "to", Name: "to", Value: put.Target()},
	}, archives.Facts(put.Archive, c)...)
	p.Steps = put.Steps(mount, put.LoadStep())
	p.Notes = []string{archives.AgeNote(c, put.Archive)}
	return p, nil
}

// judgePut returns the verdict on `backups put`. After a success, it says where the file is and how to import it.
func judgePut(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	archive, err := archives.Usable(c, r.Arg(0))
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	v := archives.DeliveryVerdict(c, archive, p, rs)
	if v.Outcome != model.Succeeded {
		return v
	}

	target := p.FactByKey("to").Value
	node := model.NodeName(importNode(r, c))
	v.Summary = strings.TrimSpace(fmt.Sprintf("Backup %s is at %s, %s. Its SHA-256 matches the record. %s",
		archive.Run, target+" on "+node, prose.Size(archive.Size), v.Summary))
	v.Report = prose.Table([][]string{
		{"archive", target},
		{"node", node},
		{"from", "@" + archive.Cluster},
		{"taken", c.FormatTime(archive.Taken())},
		{"verdict", archive.Verdict},
		{"sha256", archive.SHA256},
	})
	v.Next = howToImport(c, archive)
	return v
}

// howToImport advises the import command whose scope matches the backup, so that no more is wiped than the backup restores.
func howToImport(c model.Cluster, a backups.Archive) model.Advice {
	ip := a.Node
	// The node of another cluster doesn't exist here, so the reader has to choose one.
	if a.Cluster != c.Name {
		ip = "IP"
	}

	switch {
	// A hook or a procedure made this file, so kato can't import it.
	case a.File != "":
		return model.Advise("Restore it there with the program that it is for.")
	case a.Operation == "export node" && ip != model.Core:
		return model.Advise("To import it, type %s. This wipes the node's data.", c.Command(opImportNodeName, a.Run, "--node", ip))
	case a.Operation == "export node":
		return model.Advise("To import it, type %s. This wipes the node's data.", c.Command(opImportNodeName, a.Run))
	}

	return model.Advise("To import it, type %s. This wipes the cluster's data.", c.Command("import", "cluster", a.Run))
}
