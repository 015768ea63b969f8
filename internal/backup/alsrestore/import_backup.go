package alsrestore

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// To import a backup by its ID, the plan brings the archive to the node
// first unless it is there, and imports it as it would a path.

// importDelivery returns the backup that an import names, and where its private copy goes.
func importDelivery(r model.Request, c model.Cluster) (archives.Delivery, error) {
	put, err := deliveryOf(r, c)
	// File names the hook or procedure step that made the backup. It is empty for kato's archives.
	if err == nil && put.Archive.File != "" {
		return put, model.Refuse(model.Advise("To copy it to a node, type %s. Then restore it there.",
			c.Command("backups", "put", put.Archive.Run)),
			"backup %s isn't a kato archive: %s made it", put.Archive.Run, put.Archive.File)
	}

	if err == nil && put.Archive.Files == "0" {
		return put, model.Refuse(model.Advise("Use a different backup."), "backup %s contains no files", put.Archive.Run)
	}

	var no *model.Refusal
	// No backup was found, so the word may be a host name that only looks like an ID.
	if errors.As(err, &no) && put.Archive.Run == "" {
		return put, &model.Refusal{Text: no.Text,
			Next: no.Next.And(model.Advise("If it is the old core, write its host name with the domain."))}
	}

	private := archives.PrivateDelivery(c, put.Node, put.Base)
	private.Archive = put.Archive
	return private, err
}

// sourceProbes returns the probes for an import by ID. They check where a copy would go, and read the archive if the node may have
// it already.
func sourceProbes(r model.Request, c model.Cluster) ([]model.Step, error) {
	put, err := importDelivery(r, c)
	if err != nil {
		return nil, err
	}
	probes := []model.Step{put.Probe()}
	if file := put.LocalPath(c); file != "" {
		probes = append(probes, archiveProbe(put.Node, file))
	}
	return probes, nil
}

// backupFindings returns the path of the private copy that kato imports, how much it brings, and
// the steps that bring it to the node.
func backupFindings(r model.Request, c model.Cluster, rs model.Results,
	p *model.Plan) (file string, size importSize, steps []model.Step) {
	put, err := importDelivery(r, c)
	if err != nil {
		p.Findings.Add(model.FindingOf(model.Stop, err))
		return "", size, nil
	}

	a := put.Archive
	p.Facts = archives.Facts(a, c)
	p.Findings = append(p.Findings, archives.WarnIfUnverified(a)...)
	p.Findings = append(p.Findings, sourceFindings(r, a, c)...)
	p.Notes = append(p.Notes, archives.AgeNote(c, a))

	// Warn of the backup's secrets unless this node made it.
	if a.Cluster != c.Name || a.Node == "" || c.StepNode(a.Node) != put.Node {
		p.Findings.Add(put.Secrets(c)...)
	}

	size = importSize{bytes: a.Size, words: "Its unpacked size is unknown until it is on the node.", archive: a.Size}
	probe, _ := rs.Of(archives.ReadID, "")
	seen := model.KeyValues(probe.Output)
	there := put.LocalPath(c)

	if probe.OK() && seen["sha256"] == a.SHA256 {
		if state, _ := archives.ReadOutcome(a, "", seen); state == backups.Damaged {
			p.Findings.Stop(fmt.Sprintf("backup %s is damaged: %s can't read %s in full: %s", a.Run, model.NodeName(put.Node), there,
				printed.Quotation(cmp.Or(seen["why"], "tar failed"), 200)), model.Advise("Use a different backup.").NeedingOtherWords())
		}

		size.bytes, _ = strconv.ParseInt(seen["unpacked"], 10, 64)
		size.words = fmt.Sprintf("It unpacks to %s. The node read it in full.", prose.Size(size.bytes))
		serviceFindings(r, c, strings.Fields(seen["holds"]), "the archive", p)
		p.Note(factRecorded, strings.Join(archives.RunsThatMade(c, put.Node, there, a.SHA256, archives.ReadMount(seen)), " "))

		// The archive is on the node already, so no room is needed for a copy.
		size.archive = 0
		return there, size, []model.Step{archives.UnchangedStep(put.Node, there, a.SHA256)}
	}

	_, mount, findings := put.ReadTarget(rs)
	p.Findings.Add(findings...)
	serviceFindings(r, c, a.Services, "the backup", p)
	if a.Services == nil {
		p.Notes = append(p.Notes, "alsbot doesn't know which services the backup contains. "+
			"kato skips services that have no role in this cluster.")
	}

	return put.Target(), size, put.Steps(mount, put.LoadStep())
}

// sourceFindings warns of an import of another cluster's data, and adds the warnings of coverageFindings.
func sourceFindings(r model.Request, a backups.Archive, c model.Cluster) (out model.Findings) {
	if a.Cluster != c.Name && !isRehearsal(r) {
		out = append(out, model.Finding{Level: model.Warn, Key: "other-cluster", Subjects: []string{a.Cluster},
			Text: fmt.Sprintf("the backup is of @%s, and the import replaces the data of @%s with it", a.Cluster, c.Name)})
	}
	return append(out, coverageFindings(r, a, c)...)
}

// coverageFindings warns of an import of the whole cluster from an archive that covers
// less, and of one node's data into another.
func coverageFindings(r model.Request, a backups.Archive, c model.Cluster) []model.Finding {
	node := importNode(r, c)
	ofOwnNode := a.Operation == "export node" && a.Cluster == c.Name && a.Node != ""
	if !wholeCluster(r) && ofOwnNode && c.StepNode(a.Node) != node {
		fix := model.Advise("Name the node with %s.", model.Typed("--node "+a.Node))
		if !kato.IsIP(a.Node) {
			fix = model.Advise("Leave out %s.", model.Typed("--node"))
		}
		return []model.Finding{{Level: model.Warn,
			Text: "the archive has the data of " + model.NodeName(a.Node) + ", and the import wipes that of " + model.NodeName(node), Fix: fix}}
	}

	if !wholeCluster(r) || a.HasEverything() {
		return nil
	}

	return []model.Finding{{Level: model.Warn, Text: "the archive doesn't cover the whole cluster: it was made by " + a.Series() +
		", and the import also wipes data that the archive doesn't have",
		Fix: model.Advise("Type %s. Use one that %s made.", model.Typed("backups @"+a.Cluster), model.Typed("export cluster"))}}
}
