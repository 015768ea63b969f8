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

// To import a backup by its ID, the plan first brings the archive to the node, unless the archive is already there. The import then
// works like an import of a path.

// importDelivery returns the backup that an import names by its ID, and the temporary path on the node to which it is copied.
func importDelivery(r model.Request, c model.Cluster) (archives.Delivery, error) {
	put, err := deliveryOf(r, c)
	// If no backup was found, the argument may be a host name that only resembles an ID.
	if refusal, isRefusal := errors.AsType[*model.Refusal](err); isRefusal && put.Archive.Run == "" {
		return put, &model.Refusal{Text: refusal.Text,
			Next: refusal.Next.And(model.Advise("If it is the old core, write its host name with the domain."))}
	}
	if err != nil {
		return put, err
	}

	// File names the hook or procedure step that made the backup. It is empty for kato's archives.
	archive := put.Archive
	if archive.File != "" {
		fix := model.Advise("To copy it to a node, type %s. Then restore it there.", c.Command("backups", "put", archive.Run))
		return put, model.Refuse(fix, "backup %s isn't a kato archive: %s made it", archive.Run, archive.File)
	}
	if archive.Files == "0" {
		return put, model.Refuse(model.Advise("Use a different backup."), "backup %s contains no files", archive.Run)
	}

	private := archives.PrivateDelivery(c, put.Node, put.Base)
	private.Archive = archive
	return private, nil
}

// backupProbes returns the probes for an import by ID. They check where a copy would go, and read the archive if the node may have
// it already.
func backupProbes(r model.Request, c model.Cluster) ([]model.Step, error) {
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

// backupFindings checks the backup with the requested ID against what an import needs, and adds its facts and findings to the plan.
// It returns the path that kato imports, the size of the data, and the steps that bring the archive to the node or check it there.
func backupFindings(r model.Request, c model.Cluster, rs model.Results,
	p *model.Plan) (file string, size importSize, steps []model.Step) {
	put, err := importDelivery(r, c)
	if err != nil {
		p.Findings.Add(model.FindingOf(model.Stop, err))
		return "", size, nil
	}

	archive := put.Archive
	p.Facts = archives.Facts(archive, c)
	p.Findings = append(p.Findings, archives.WarnIfUnverified(archive)...)
	p.Findings = append(p.Findings, sourceFindings(r, archive, c)...)
	p.Notes = append(p.Notes, archives.AgeNote(c, archive))

	// Warn of the backup's secrets unless this node made it.
	isFromThisNode := archive.Cluster == c.Name && archive.Node != "" && c.StepNode(archive.Node) == put.Node
	if !isFromThisNode {
		p.Findings.Add(put.Secrets(c)...)
	}

	reading, _ := rs.Of(archives.ReadID, "")
	if seen := model.KeyValues(reading.Output); reading.OK() && seen["sha256"] == archive.SHA256 {
		return localBackupFindings(r, c, put, seen, p)
	}

	_, mount, findings := put.ReadTarget(rs)
	p.Findings.Add(findings...)
	serviceFindings(r, c, archive.Services, "the backup", p)
	if archive.Services == nil {
		p.Notes = append(p.Notes, "alsbot doesn't know which services the backup contains. "+
			"kato skips services that have no role in this cluster.")
	}

	size = importSize{bytes: archive.Size, note: "Its unpacked size is unknown until it is on the node.", archive: archive.Size}
	return put.Target(), size, put.Steps(mount, put.LoadStep())
}

// localBackupFindings checks a backup that is already on the importing node, and so needs no copy. It adds its findings to the plan.
// It returns the path that kato imports, the unpacked size, and a step that checks the file's SHA-256 again just before the import.
// seen is the output of the probe that read the archive there.
func localBackupFindings(r model.Request, c model.Cluster, put archives.Delivery, seen map[string]string,
	p *model.Plan) (file string, size importSize, steps []model.Step) {
	archive := put.Archive
	file = put.LocalPath(c)
	if state, _ := archives.ReadOutcome(archive, "", seen); state == backups.Damaged {
		why := printed.Quotation(cmp.Or(seen["why"], "tar failed"), 200)
		text := fmt.Sprintf("backup %s is damaged: %s can't read %s in full: %s", archive.Run, model.NodeName(put.Node), file, why)
		p.Findings.Stop(text, model.Advise("Use a different backup.").NeedingOtherWords())
	}

	size.bytes, _ = strconv.ParseInt(seen["unpacked"], 10, 64)
	size.note = fmt.Sprintf("It unpacks to %s. The node read it in full.", prose.Size(size.bytes))
	serviceFindings(r, c, strings.Fields(seen["holds"]), "the archive", p)

	runIDs := archives.RunsThatMade(c, put.Node, file, archive.SHA256, archives.ReadMount(seen))
	// Remember which backups this file is, so that they can be marked as altered if it changes before the import.
	p.Note(factRecorded, strings.Join(runIDs, " "))
	return file, size, []model.Step{archives.UnchangedStep(put.Node, file, archive.SHA256)}
}

// sourceFindings warns of an import of another cluster's data, and adds the warnings of coverageFindings.
func sourceFindings(r model.Request, a backups.Archive, c model.Cluster) (findings model.Findings) {
	if a.Cluster != c.Name && !isRehearsal(r) {
		findings = append(findings, model.Finding{Level: model.Warn, Key: "other-cluster", Subjects: []string{a.Cluster},
			Text: fmt.Sprintf("the backup is of @%s, and the import replaces the data of @%s with it", a.Cluster, c.Name)})
	}
	return append(findings, coverageFindings(r, a, c)...)
}

// coverageFindings warns if an archive doesn't match what the import wipes: the archive of one node goes into another node, or the
// whole cluster gets an archive that covers less.
func coverageFindings(r model.Request, archive backups.Archive, c model.Cluster) []model.Finding {
	node := importNode(r, c)
	isExportOfKnownNode := archive.Operation == "export node" && archive.Cluster == c.Name && archive.Node != ""
	isOfOtherNode := isExportOfKnownNode && c.StepNode(archive.Node) != node
	if !wholeCluster(r) && isOfOtherNode {
		fix := model.Advise("Name the node with %s.", model.Typed("--node "+archive.Node))
		if !kato.IsIP(archive.Node) {
			fix = model.Advise("Leave out %s.", model.Typed("--node"))
		}
		text := "the archive has the data of " + model.NodeName(archive.Node) + ", and the import wipes that of " + model.NodeName(node)
		return []model.Finding{{Level: model.Warn, Text: text, Fix: fix}}
	}

	if !wholeCluster(r) || archive.HasEverything() {
		return nil
	}

	return []model.Finding{{Level: model.Warn, Text: "the archive doesn't cover the whole cluster: it was made by " + archive.Series() +
		", and the import also wipes data that the archive doesn't have",
		Fix: model.Advise("Type %s. Use one that %s made.", model.Typed("backups @"+archive.Cluster), model.Typed("export cluster"))}}
}
