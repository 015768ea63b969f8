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

// A backup goes back to a node from its best copy, by way of the alsbot host:
// no node needs a way to another one. The bytes come into a private directory
// beside the target, and get the target's name once the node has found their
// SHA-256.

const flagTo = "to"

// Put is `backups put`, which copies a backup to a node. The SHA-256 that the node computes proves success.
var Put = model.Operation{
	Name: "backups put", Family: archives.Family, Effect: model.FixedEffect(model.Change), Survey: true, Archives: true, AnyCluster: true,
	Purpose: model.KeepsBackups,
	// A copy to a chosen node needs approval, because a backup has the cluster's passwords and keys.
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

	if s, own := precheck.SystemDir(put.Dir); own {
		return put, precheck.RefuseSystemDir(put.Dir, s)
	}
	return put, nil
}

// checkExtension refuses a target that ends neither like the backup's file nor in .tgz. An import needs the ending
// .tgz, and a dump must not get the name of a file that the node acts on, such as authorized_keys.
func checkExtension(a backups.Archive, to string) error {
	ending := path.Ext(archives.LocalName(a))
	if strings.HasSuffix(to, ending) || strings.HasSuffix(to, ".tgz") || path.Base(to) == path.Base(a.Path) {
		return nil
	}
	return model.Refuse(model.Advise("Type a path such as %s.", to+ending), "--to must end in %s for backup %s: %q", ending, a.Run, to)
}

func planPut(r model.Request, c model.Cluster, rs model.Results) (model.Plan, error) {
	p := model.NewPlan(r, model.Change)
	put, err := deliveryOf(r, c)
	if err != nil {
		return p, err
	}

	there, mount, findings := put.ReadTarget(rs)
	p.Findings = findings
	if there {
		p.Nothing = fmt.Sprintf("backup %s is already at %s on %s, with the recorded SHA-256", put.Archive.Run, put.Target(),
			model.NodeName(put.Node))
		return p, nil
	}

	if _, stopped := p.Stopped(); stopped {
		return p, nil
	}

	p.Findings = append(p.Findings, put.Secrets(c)...)
	p.Findings = append(p.Findings, archives.WarnIfUnverified(put.Archive)...)
	p.Facts = append([]model.Fact{{Key: "node", Name: "node", Value: model.NodeName(put.Node)},
		{Key: "to", Name: "to", Value: put.Target()}}, archives.Facts(put.Archive, c)...)
	p.Steps = put.Steps(mount, put.LoadStep())
	p.Notes = []string{archives.AgeNote(c, put.Archive)}
	return p, nil
}

func judgePut(r model.Request, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	a, err := archives.Usable(c, r.Arg(0))
	if err != nil {
		return probe.UnreadVerdict(model.FindingOf(model.Stop, err))
	}

	v := archives.DeliveryVerdict(c, a, p, rs)
	if v.Outcome != model.Succeeded {
		return v
	}

	to := p.FactByKey("to").Value + " on " + model.NodeName(importNode(r, c))
	v.Summary = strings.TrimSpace(fmt.Sprintf("Backup %s is at %s, %s. Its SHA-256 matches the record. %s", a.Run, to,
		prose.Size(a.Size), v.Summary))
	v.Report = prose.Table([][]string{{"archive", p.FactByKey("to").Value}, {"node", model.NodeName(importNode(r, c))},
		{"from", "@" + a.Cluster}, {"taken", c.FormatTime(a.Taken())}, {"verdict", a.Verdict}, {"sha256", a.SHA256}})
	v.Next = howToImport(c, a)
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
