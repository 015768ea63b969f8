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
// private copy, and removes that afterwards. The first backup is the one that people have asked for.
type Transfers []Delivery

// NewTransfers returns the supply of some backups to a node.
func NewTransfers(c model.Cluster, node string, needed ...backups.Archive) (s Transfers) {
	for i, a := range needed {
		one := PrivateDelivery(c, node, LocalName(a))
		one.Archive = a
		one.index = i
		s = append(s, one)
	}
	return s
}

// Probes returns the steps that read the original files and check the free space for copies. An original is tried on any node,
// because it may be on a shared disk.
func (s Transfers) Probes() (steps []model.Step) {
	for _, t := range s {
		read := t.stepID(probeFile).Probe(t.Node, FileScript.Command(t.Archive.Path))
		steps = append(steps, t.Probe(), read.Tolerated().WithLimit(model.ReadLimit))
	}
	return steps
}

// OriginProbes returns the steps that read the backups without a copy on their own hosts, if those are other hosts of the cluster.
func (s Transfers) OriginProbes(c model.Cluster) (steps []model.Step) {
	for _, t := range s {
		if a := t.Archive; len(a.GoodCopies()) == 0 && a.Cluster == c.Name && !HasLeft(c, a) && !t.isHome(c) {
			steps = append(steps, t.stepID(probeOrigin).Probe(a.Node, FileScript.Command(a.Path)).WithLimit(model.ReadLimit))
		}
	}
	return steps
}

// CanCome reports whether the backup has a copy, or whether Probes or OriginProbes have found its file. The host of another cluster
// isn't asked, and is taken to have it.
func (t Delivery) CanCome(c model.Cluster, rs model.Results) bool {
	isSound := func(id model.StepID, node string) bool {
		read, _ := rs.Of(t.stepID(id), node)
		state, _ := ReadOutcome(t.Archive, "", model.KeyValues(read.Output))
		return read.OK() && state == backups.Sound
	}
	return len(t.Archive.GoodCopies()) > 0 || t.Archive.Cluster != c.Name || isSound(probeFile, t.Node) || isSound(probeOrigin, t.Archive.Node)
}

// Provide adds facts and findings to a plan. It returns the path of each backup, and the steps that go before and after the work.
func (s Transfers) Provide(out *model.Plan, c model.Cluster, rs model.Results) (paths []string, before, after []model.Step) {
	first := s[0].Archive
	out.Facts = append(out.Facts, Facts(first, c)...)
	out.Findings.Add(WarnIfUnverified(first)...)
	out.Notes = append(out.Notes, AgeNote(c, first))
	if c.IsHosts() && !s[0].isHome(c) {
		out.Findings.Add(model.Finding{Level: model.Warn, Key: "other-host", Subjects: []string{s[0].Node},
			Text: fmt.Sprintf("Backup %s is from %s, and goes to %s", first.Run, HostOf(c, first), s[0].Node)})
	}

	for _, t := range s {
		read, _ := rs.Of(t.stepID(probeFile), t.Node)
		state, _ := ReadOutcome(t.Archive, "", model.KeyValues(read.Output))
		if read.OK() && state == backups.Sound {
			unchanged := UnchangedStep(t.Node, t.Archive.Path, t.Archive.SHA256)
			unchanged.Key = t.stepID(StepSame).Key
			unchanged.Expect = &model.Expect{Else: "the backup's file on {HERE} is no longer the one that was approved",
				Fix: "Find out what wrote to it"}
			paths = append(paths, t.Archive.Path)
			before = append(before, unchanged)
			continue
		}

		t.noteCopy(out, c, state)
		_, mount, findings := t.ReadTarget(rs)
		out.Findings.Add(findings...)
		steps := t.Steps(mount, t.LoadStep())
		last := len(steps) - 1
		paths = append(paths, t.Target())
		before = append(before, steps[:last]...)
		after = []model.Step{steps[last].Tolerated()}
	}

	return paths, model.UniqueSteps(before), after
}

// HostOf names the host that has made a backup, with its cluster if that is another one.
func HostOf(c model.Cluster, a backups.Archive) string {
	if a.Cluster != c.Name {
		return a.Node + " of @" + a.Cluster
	}
	return model.NodeName(a.Node)
}

// isHome reports whether the backup goes to the node that has made it.
func (t Delivery) isHome(c model.Cluster) bool {
	return t.Archive.Cluster == c.Name && c.StepNode(t.Archive.Node) == t.Node
}

// noteCopy says why a copy is needed, and stops the plan if there is none. state is what the node has found at the original's path.
func (t *Delivery) noteCopy(out *model.Plan, c model.Cluster, state string) {
	a := t.Archive
	var lost string
	switch {
	case HasLeft(c, a):
		lost = a.Node + " is no longer in the config"
		t.Archive.Seen = backups.Missing
	case t.isHome(c) && a.Gone != "":
		lost = a.Place() + " was " + a.Gone
	case t.isHome(c) && state != "":
		lost = a.Place() + " is " + state
		t.Archive.Seen = state
	case !t.isHome(c) && !c.IsHosts():
		out.Findings.Add(t.Secrets(c)...)
	}

	if lost != "" && len(a.GoodCopies()) == 0 {
		out.Findings.StopAt(a.Node, fmt.Sprintf("%s, and backup %s has no copy", lost, a.Run), SeeBackups(c))
	} else if lost != "" {
		out.Notes = append(out.Notes, lost+", so alsbot uses a copy.")
	}
}

// WithTransfers adds to a verdict how its backups came to the node, if copies were brought there.
func WithTransfers(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	used := false
	for _, s := range p.Steps {
		if s.Load == nil {
			continue
		}

		a, _ := Recorded(c, s.Load.Archive) // The plan was made from this record.
		brought := DeliveryVerdict(c, a, p, rs)
		v.Archives = append(v.Archives, brought.Archives...)
		v.ShouldNotify = v.ShouldNotify || brought.ShouldNotify
		v.Concern = v.Concern || brought.Concern
		if brought.Outcome != model.Succeeded {
			v.Outcome = model.Failed
			v.Next = brought.Next
			v.Account = model.VerdictContent{Wrong: []string{brought.Summary}, Touched: []string{"Nothing was restored"}}
			return v.WithSummary()
		}

		if !used {
			v.Account.Remarks = append(v.Account.Remarks, "alsbot used a copy of backup "+a.Run)
		}

		used = true
		v.Account.Remarks = append(v.Account.Remarks, brought.Summary)
		v = v.WithSummary()
	}

	return v
}
