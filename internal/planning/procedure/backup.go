package procedure

import (
	"fmt"
	"maps"
	"slices"

	"alsbot/backups"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
	"alsbot/internal/text/prose"
)

// A procedure can take the ID of a file that a hook or a procedure has produced, such as a dump to restore. In its
// steps, the parameter stands for a path on the node that has the file with its recorded SHA-256: the original if it
// is still there, and otherwise a private copy that alsbot brings first and removes afterwards.

var probeFile = model.StepID{Key: "file", Label: "read the backup's file"}

// neededFile is the backup that a procedure's request names, and the node whose steps read it.
type neededFile struct {
	archives.Delivery
	placeholder string
}

// neededFile returns the backup that a request names; nil if the procedure takes none.
func (p Procedure) neededFile(r model.Request, c model.Cluster, values model.Placeholders) (*neededFile, error) {
	i := slices.IndexFunc(p.Params, model.Param.TakesBackup)
	if i < 0 {
		return nil, nil
	}
	a, err := archives.NamedBackup(p.Params[i], c, r.Arg(i))
	if err != nil {
		return nil, err
	}
	placeholder := "{" + p.Params[i].Name + "}"
	tasks := slices.DeleteFunc(slices.Clone(p.Steps), func(t model.Task) bool { return !taskUses(t, placeholder) })
	readers, err := tasksOn(c, "step", tasks, values)
	if err != nil {
		return nil, err
	}
	var nodes []string
	for _, s := range readers {
		nodes = append(nodes, s.Node)
	}
	nodes = prose.Unique(nodes)
	if len(nodes) != 1 {
		return nil, model.Refuse(model.Advise("In alsbot's config, let `on` of these steps name one node."),
			"the steps that use %s would run on %s, but a backup is restored on one", placeholder, prose.Count(len(nodes), "node"))
	}
	f := &neededFile{archives.PrivateDelivery(c, nodes[0], archives.LocalName(a)), placeholder}
	f.Archive = a
	return f, nil
}

// probes returns the steps that read the original file and check the free space for a copy. The original is tried on any node,
// because it may be on a shared disk.
func (f *neededFile) probes() []model.Step {
	if f == nil {
		return nil
	}
	return []model.Step{f.Probe(),
		probeFile.Probe(f.Node, model.Script(archives.FileScript, "alsbot-file", f.Archive.Path)).Tolerated().WithLimit(model.ReadLimit)}
}

// provide adds the backup's facts and findings to a plan. It returns the placeholders with the file's path, and the
// steps that go before and after the procedure's own.
func (f *neededFile) provide(out *model.Plan, c model.Cluster, values model.Placeholders,
	rs model.Results) (filled model.Placeholders, before, after []model.Step) {
	if f == nil {
		return values, nil, nil
	}
	a := f.Archive
	filled = maps.Clone(values)
	out.Facts = append(out.Facts, archives.Facts(a, c)...)
	out.Findings.Add(archives.Doubts(a)...)
	out.Notes = append(out.Notes, archives.AgeNote(c, a))
	read, _ := rs.Of(probeFile, f.Node)
	state, _ := archives.ReadOutcome(a, "", model.KeyValues(read.Output))
	if read.OK() && state == backups.Sound {
		unchanged := archives.UnchangedStep(f.Node, a.Path, a.SHA256)
		unchanged.Expect = &model.Expect{Else: "the backup's file on {HERE} is no longer the one that was approved",
			Fix: "Find out what wrote to it"}
		filled[f.placeholder] = []string{a.Path}
		return filled, []model.Step{unchanged}, nil
	}
	// A copy is needed. The reading says something about the original only if this is the node that made it.
	if c.StepNode(a.Node) != f.Node {
		out.Findings.Add(f.Secrets(c)...)
	} else if state != "" {
		lost := a.Place() + " is " + state
		f.Archive.Seen = state
		if len(a.GoodCopies()) == 0 {
			out.Findings.StopAt(a.Node, fmt.Sprintf("%s, and backup %s has no copy", lost, a.Run), archives.SeeBackups(c))
			return values, nil, nil
		}
		out.Notes = append(out.Notes, lost+", so alsbot uses a copy.")
	}
	_, mount, findings := f.ReadTarget(rs)
	out.Findings.Add(findings...)
	filled[f.placeholder] = []string{f.Target()}
	steps := f.Steps(mount, f.LoadStep())
	last := len(steps) - 1
	return filled, steps[:last], []model.Step{steps[last].Tolerated()}
}

// withDelivery adds to a procedure's verdict how its backup came to the node, if a copy was brought there.
func withDelivery(v model.Verdict, c model.Cluster, p model.Plan, rs model.Results) model.Verdict {
	i := slices.IndexFunc(p.Steps, func(s model.Step) bool { return s.Load != nil })
	if i < 0 {
		return v
	}
	// The error is ignored, because the plan was made from this record.
	a, _ := archives.Recorded(c, p.Steps[i].Load.Archive)
	brought := archives.DeliveryVerdict(c, a, p, rs)
	v.Archives = brought.Archives
	v.News = brought.News
	v.Concern = v.Concern || brought.Concern
	if brought.Outcome != model.Succeeded {
		v.Outcome = model.Failed
		v.Next = brought.Next
		v.Account = model.Account{Wrong: []string{brought.Summary}, Touched: []string{"Nothing was restored"}}
		return v.WithSummary()
	}
	v.Account.Remarks = append(v.Account.Remarks, "alsbot used a copy of backup "+a.Run, brought.Summary)
	return v.WithSummary()
}
