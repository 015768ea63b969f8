package als

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"

	"alsbot/als/kato"
	"alsbot/backups"
)

// An import of a backup by its ID: the plan brings the archive to the node
// first unless it is there, and imports it as it would a path.

// idPattern is what an ID of a run looks like. A host is never taken for one:
// it is written with its domain.
var idPattern = regexp.MustCompile(`^[a-z0-9]{10}$`)

func fromBackup(r Request) bool { return idPattern.MatchString(r.Arg(0)) }

// importDelivery returns the backup that an import names, and where its private copy goes.
func importDelivery(r Request, c Cluster) (delivery, error) {
	put, err := deliveryOf(r, c)
	if err == nil && put.archive.File != "" {
		return put, refuse(Advise("To copy it to a node, type %s. Then restore it there.", c.command("backups", "put", put.archive.Run)),
			"backup %s isn't a kato archive: %s made it", put.archive.Run, put.archive.File)
	}
	if err == nil && put.archive.Files == "0" {
		return put, refuse(Advise("Use a different backup."), "backup %s contains no files", put.archive.Run)
	}
	var no *Refusal
	if errors.As(err, &no) && put.archive.Run == "" {
		return put, &Refusal{Text: no.Text, Next: no.Next.And(Advise("If it is the old core, write its host name with the domain."))}
	}
	private := privateDelivery(c, put.node, put.base)
	private.archive = put.archive
	return private, err
}

// privateDelivery returns where an import brings a backup: to a private directory in the login user's
// home, until the import has ended.
func privateDelivery(c Cluster, node, base string) delivery {
	temp := ".alsbot-" + c.Run
	return delivery{node: node, base: path.Join(temp, base), temp: temp}
}

// localPath returns the path at which the archive may be on the node already; "" if there is none. The
// cluster's backup directory may be shared with the node that made it.
func (t delivery) localPath(c Cluster) string {
	a := t.archive
	switch {
	case a.OnNode() && a.Cluster == c.Name && a.Node != "" && c.at(a.Node) == t.node:
		return a.Path
	case c.BackupDir != "":
		return path.Join(c.BackupDir, localName(a))
	}
	return ""
}

func sourceProbes(r Request, c Cluster) ([]Step, error) {
	put, err := importDelivery(r, c)
	if err != nil {
		return nil, err
	}
	probes := []Step{put.probe()}
	if file := put.localPath(c); file != "" {
		probes = append(probes, archiveProbe(put.node, file))
	}
	return probes, nil
}

// backupFindings returns the path of the private copy that kato imports, how much it brings, and
// the steps that bring it to the node.
func backupFindings(r Request, c Cluster, rs Results, p *Plan) (file string, comes importSize, steps []Step) {
	put, err := importDelivery(r, c)
	if err != nil {
		p.Findings.add(findingOf(Stop, err))
		return "", comes, nil
	}
	a := put.archive
	p.Facts = archiveFacts(a, c)
	p.Findings = append(append(p.Findings, archiveDoubts(a)...), sourceFindings(r, a, c)...)
	p.Notes = append(p.Notes, ageNote(c, a))
	if a.Cluster != c.Name || a.Node == "" || c.at(a.Node) != put.node { // else the node made it
		p.Findings.add(put.secrets(c)...)
	}
	comes = importSize{a.Size, "Its unpacked size is unknown until it is on the node.", a.Size}
	probe, _ := rs.find(probeArchive, "")
	seen, there := keyValues(probe.Output), put.localPath(c)
	if probe.OK() && seen["sha256"] == a.SHA256 {
		if state, _ := archiveReading(a, "", seen); state == backups.Damaged {
			p.Findings.stop(fmt.Sprintf("backup %s is damaged: %s can't read %s in full: %s", a.Run, nodeWords(put.node), there,
				kato.Quotation(cmp.Or(seen["why"], "tar failed"), 200)), Advise("Use a different backup.").rewording())
		}
		comes.bytes, _ = strconv.ParseInt(seen["unpacked"], 10, 64)
		comes.words = fmt.Sprintf("It unpacks to %s. The node read it in full.", size(comes.bytes))
		heldFindings(r, c, strings.Fields(seen["holds"]), "the archive", p)
		p.note(factRecorded, strings.Join(runsThatMade(c, put.node, there, a.SHA256, readMount(seen)), " "))
		comes.archive = 0
		return there, comes, []Step{same(put.node, there, a.SHA256)}
	}
	_, mount, findings := put.readTarget(rs)
	p.Findings.add(findings...)
	heldFindings(r, c, a.Services, "the backup", p)
	if a.Services == nil {
		p.Notes = append(p.Notes, "alsbot doesn't know which services the backup contains. "+
			"kato skips services that have no role in this cluster.")
	}
	return put.target(), comes, put.steps(mount, put.loadStep())
}

// sourceFindings warns of an import of another cluster's data, and of what lacks warns of.
func sourceFindings(r Request, a backups.Archive, c Cluster) (out Findings) {
	if a.Cluster != c.Name && !r.rehearses() {
		out = append(out, Finding{Level: Warn, Key: "other-cluster", Subjects: []string{a.Cluster},
			Text: fmt.Sprintf("the backup is of @%s, and the import replaces the data of @%s with it", a.Cluster, c.Name)})
	}
	return append(out, coverageFindings(r, a, c)...)
}

// coverageFindings warns of an import of the whole cluster from an archive that covers
// less, and of one node's data into another.
func coverageFindings(r Request, a backups.Archive, c Cluster) []Finding {
	if node := importNode(r, c); !wholeCluster(r) && a.Operation == "export node" && a.Cluster == c.Name && a.Node != "" &&
		c.at(a.Node) != node {
		fix := Advise("Name the node with %s.", Typed("--node "+a.Node))
		if !kato.IsIP(a.Node) {
			fix = Advise("Leave out %s.", Typed("--node"))
		}
		return []Finding{{Level: Warn,
			Text: "the archive has the data of " + nodeWords(a.Node) + ", and the import wipes that of " + nodeWords(node), Fix: fix}}
	}
	if !wholeCluster(r) || a.Whole() && a.Contents == "" {
		return nil
	}
	return []Finding{{Level: Warn, Text: "the archive doesn't cover the whole cluster: it was made by " + a.Series() +
		", and the import also wipes data that the archive doesn't have",
		Fix: Advise("Type %s. Use one that %s made.", Typed("backups @"+a.Cluster), Typed("export cluster"))}}
}
