package archives

import (
	"fmt"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

var (
	probeFile   = model.StepID{Key: "file", Label: "read the backup's file"}
	probeOrigin = model.StepID{Key: "origin", Label: "read the backup's file on its own host"}
)

// Transfers makes backups readable on one node. It uses a file that is still there with its recorded SHA-256. Otherwise it brings a
// private copy, and removes that copy afterwards. The first backup is the one that people asked for.
type Transfers []Delivery

// NewTransfers returns the transfers that make the needed backups readable on a node.
func NewTransfers(c model.Cluster, node string, needed ...backups.Archive) (transfers Transfers) {
	for i, archive := range needed {
		delivery := PrivateDelivery(c, node, LocalName(archive))
		delivery.Archive = archive
		delivery.index = i
		transfers = append(transfers, delivery)
	}
	return transfers
}

// Probes returns the steps that read the original files and check the free space for copies. An original is tried on any node,
// because it may be on a shared disk.
func (ts Transfers) Probes() (steps []model.Step) {
	for _, delivery := range ts {
		read := delivery.stepID(probeFile).Probe(delivery.Node, FileScript.Command(delivery.Archive.Path))
		steps = append(steps, delivery.Probe(), read.Tolerated().WithLimit(model.ReadLimit))
	}
	return steps
}

// OriginProbes returns the steps that check the original file of each backup that has no copy, and so must come from the host that
// made it. It covers only the other hosts of this cluster that are still in the config.
func (ts Transfers) OriginProbes(c model.Cluster) (steps []model.Step) {
	for _, delivery := range ts {
		archive := delivery.Archive
		isOnConfiguredHost := archive.Cluster == c.Name && !HasLeft(c, archive)
		isOnOtherHost := isOnConfiguredHost && !delivery.goesToOrigin(c)
		if isOnOtherHost && len(archive.GoodCopies()) == 0 {
			read := delivery.stepID(probeOrigin).Probe(archive.Node, FileScript.Command(archive.Path))
			steps = append(steps, read.WithLimit(model.ReadLimit))
		}
	}
	return steps
}

// IsAvailable reports whether the backup is available: it has a copy, or Probes or OriginProbes found its file intact. The host of another
// cluster isn't asked, and is assumed to have the file.
func (d Delivery) IsAvailable(c model.Cluster, rs model.Results) bool {
	if len(d.Archive.GoodCopies()) > 0 || d.Archive.Cluster != c.Name {
		return true
	}

	isIntact := func(id model.StepID, node string) bool {
		read, _ := rs.Of(d.stepID(id), node)
		state, _ := ReadOutcome(d.Archive, "", model.KeyValues(read.Output))
		return read.OK() && state == backups.Sound
	}
	return isIntact(probeFile, d.Node) || isIntact(probeOrigin, d.Archive.Node)
}

// Provide plans how the backups that a restore needs get to its node, from the results of Probes. An intact file on the node is used
// where it is, and any other backup is copied to a private directory. Provide adds the facts and findings to the plan.
// It returns the path that each backup has on the node, and the steps that go before and after the restore.
func (ts Transfers) Provide(p *model.Plan, c model.Cluster, rs model.Results) (paths []string, before, after []model.Step) {
	requested := ts[0].Archive
	node := ts[0].Node
	p.Facts = append(p.Facts, Facts(requested, c)...)
	p.Findings.Add(WarnIfUnverified(requested)...)
	p.Notes = append(p.Notes, AgeNote(c, requested))
	if c.IsHosts() && !ts[0].goesToOrigin(c) {
		p.Findings.Add(model.Finding{Level: model.Warn, Key: "other-host", Subjects: []string{node},
			Text: fmt.Sprintf("Backup %s is from %s, and goes to %s", requested.Run, HostOf(c, requested), node)})
	}

	for _, delivery := range ts {
		read, _ := rs.Of(delivery.stepID(probeFile), delivery.Node)
		state, _ := ReadOutcome(delivery.Archive, "", model.KeyValues(read.Output))
		if read.OK() && state == backups.Sound {
			paths = append(paths, delivery.Archive.Path)
			before = append(before, delivery.originalUnchangedStep())
			continue
		}

		delivery.noteCopy(p, c, state)
		_, mount, findings := delivery.ReadTarget(rs)
		p.Findings.Add(findings...)
		paths = append(paths, delivery.Target())

		// All deliveries use the same private directory, so one clean-up is enough.
		steps := delivery.Steps(mount, delivery.LoadStep())
		cleanup := len(steps) - 1
		before = append(before, steps[:cleanup]...)
		after = []model.Step{steps[cleanup].Tolerated()}
	}

	return paths, model.UniqueSteps(before), after
}

// originalUnchangedStep returns the step that checks that the backup's original file on the node still has the approved SHA-256.
func (d Delivery) originalUnchangedStep() model.Step {
	step := UnchangedStep(d.Node, d.Archive.Path, d.Archive.SHA256)
	step.Key = d.stepID(StepSame).Key
	step.Expect = &model.Expect{
		Else: "the backup's file on {HERE} is no longer the one that was approved",
		Fix:  "Find out what wrote to it",
	}
	return step
}

// HostOf names the host that made a backup. If the host belongs to another cluster, it names that cluster too.
func HostOf(c model.Cluster, a backups.Archive) string {
	if a.Cluster != c.Name {
		return a.Node + " of @" + a.Cluster
	}
	return model.NodeName(a.Node)
}

// goesToOrigin reports whether the backup goes to the node that made it.
func (d Delivery) goesToOrigin(c model.Cluster) bool {
	return d.Archive.Cluster == c.Name && c.StepNode(d.Archive.Node) == d.Node
}

// noteCopy explains in a plan why a restore can't use a backup's original file, and stops the plan if there is no copy either. state is
// what the node found at the original's path, such as "missing". If the original is lost, noteCopy marks it so in d.Archive, so that
// the transfer doesn't try to use it.
func (d *Delivery) noteCopy(p *model.Plan, c model.Cluster, state string) {
	archive := d.Archive
	var whyLost string
	switch {
	case HasLeft(c, archive):
		whyLost = archive.Node + " is no longer in the config"
		d.Archive.Seen = backups.Missing
	case d.goesToOrigin(c) && archive.Gone != "":
		whyLost = archive.Place() + " was " + archive.Gone
	case d.goesToOrigin(c) && state != "":
		whyLost = archive.Place() + " is " + state
		d.Archive.Seen = state
	// The backup goes to another node of an ALS cluster.
	case !d.goesToOrigin(c) && !c.IsHosts():
		p.Findings.Add(d.Secrets(c)...)
	}

	if whyLost == "" {
		return
	}
	if len(archive.GoodCopies()) == 0 {
		p.Findings.StopAt(archive.Node, fmt.Sprintf("%s, and backup %s has no copy", whyLost, archive.Run), SeeBackups(c))
		return
	}
	p.Notes = append(p.Notes, whyLost+", so alsbot uses a copy.")
}

// WithTransfers adds to a verdict how its backups came to the node, if copies were brought there. A failed transfer fails the verdict.
func WithTransfers(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	isCopyNoted := false
	for _, step := range p.Steps {
		// Only a step with Load sends a backup to the node.
		if step.Load == nil {
			continue
		}

		archive, _ := Recorded(c, step.Load.Archive) // The plan was made from this record.
		delivery := DeliveryVerdict(c, archive, p, rs)
		v.Archives = append(v.Archives, delivery.Archives...)
		v.ShouldNotify = v.ShouldNotify || delivery.ShouldNotify
		v.Concern = v.Concern || delivery.Concern
		if delivery.Outcome != model.Succeeded {
			v.Outcome = model.Failed
			v.Next = delivery.Next
			v.Account = model.VerdictContent{Wrong: []string{delivery.Summary}, Touched: []string{"Nothing was restored"}}
			return v.WithSummary()
		}

		if !isCopyNoted {
			v.Account.Remarks = append(v.Account.Remarks, "alsbot used a copy of backup "+archive.Run)
			isCopyNoted = true
		}
		v.Account.Remarks = append(v.Account.Remarks, delivery.Summary)
		v = v.WithSummary()
	}

	return v
}
