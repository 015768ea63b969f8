package als

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"alsbot/backups"
)

// A procedure can take the ID of a file that a hook or a procedure has produced, such as a dump to restore. In its
// steps, the parameter stands for a path on the node that has the file with its recorded SHA-256: the original if it
// is still there, and otherwise a private copy that alsbot brings first and removes afterwards.

var probeFile = stepID{"file", "read the backup's file"}

// neededFile is the backup that a procedure's request names, and the node whose steps read it.
type neededFile struct {
	delivery
	placeholder string
}

// takesBackup reports whether a parameter is the ID of a backup that alsbot provides as a file.
func (p Param) takesBackup() bool { return p.Files != "" }

// neededFile returns the backup that a request names; nil if the procedure takes none.
func (p Procedure) neededFile(r Request, c Cluster, w placeholders) (*neededFile, error) {
	i := slices.IndexFunc(p.Params, Param.takesBackup)
	if i < 0 {
		return nil, nil
	}
	a, err := p.Params[i].backup(c, r.Arg(i))
	if err != nil {
		return nil, err
	}
	placeholder := "{" + p.Params[i].Name + "}"
	readers, err := tasksOn(c, "step", slices.DeleteFunc(slices.Clone(p.Steps), func(t Task) bool { return !t.uses(placeholder) }), w)
	if err != nil {
		return nil, err
	}
	var nodes []string
	for _, s := range readers {
		nodes = append(nodes, s.Node)
	}
	if nodes = unique(nodes); len(nodes) != 1 {
		return nil, refuse(Advise("In alsbot's config, give these steps the IP address of one node."),
			"the steps that use %s would run on %s, but a backup is restored on one", placeholder, count(len(nodes), "node"))
	}
	f := &neededFile{privateDelivery(c, nodes[0], localName(a)), placeholder}
	f.archive = a
	return f, nil
}

// backup returns the file that a parameter's value names: by its own ID, or by that of the run that produced it.
func (p Param) backup(c Cluster, id string) (backups.Archive, error) {
	var named, fitting []string
	for _, a := range c.History.Archives {
		if a.Run != id && a.Of != id || a.Path == "" {
			continue
		}
		named = append(named, path.Base(a.Path))
		if fits, _ := path.Match(p.Files, path.Base(a.Path)); fits && a.File != "" {
			fitting = append(fitting, a.Run)
		}
	}
	switch {
	case len(fitting) == 1:
		return usableBackup(c, fitting[0])
	case len(fitting) > 1:
		return backups.Archive{}, refuse(Advise("Type the ID of one of them: %s.", list(fitting)),
			"run %s produced %s", id, count(len(fitting), "file"))
	case len(named) > 0:
		return backups.Archive{}, refuse(seeBackups(c),
			"backup %s is %s, but %s must be a produced file named %s", id, named[0], p.Name, p.Files)
	}
	return backups.Archive{}, refuse(seeBackups(c), "@%s has no backup with the ID %s", c.Name, id)
}

// probes read the original, which another node than its maker may see on a shared disk, and check the room for a copy.
func (f *neededFile) probes() []Step {
	if f == nil {
		return nil
	}
	return []Step{f.probe(), probeFile.probe(f.node, script(fileRead, "alsbot-file", f.archive.Path)).tolerated().within(readLimit)}
}

// provide adds the backup's facts and findings to a plan. It returns the placeholders with the file's path, and the
// steps that go before and after the procedure's own.
func (f *neededFile) provide(out *Plan, c Cluster, w placeholders, rs Results) (filled placeholders, before, after []Step) {
	if f == nil {
		return w, nil, nil
	}
	a, filled := f.archive, maps.Clone(w)
	out.Facts = append(out.Facts, archiveFacts(a, c)...)
	out.Findings.add(archiveDoubts(a)...)
	out.Notes = append(out.Notes, ageNote(c, a))
	read, _ := rs.find(probeFile, f.node)
	state, _ := archiveReading(a, "", keyValues(read.Output))
	if read.OK() && state == backups.Sound {
		unchanged := same(f.node, a.Path, a.SHA256)
		unchanged.Expect = &Expect{Else: "the backup's file on {HERE} is no longer the one that was approved", Fix: "Find out what wrote to it"}
		filled[f.placeholder] = []string{a.Path}
		return filled, []Step{unchanged}, nil
	}
	if c.at(a.Node) != f.node {
		out.Findings.add(f.secrets(c)...)
	} else if state != "" {
		lost := a.Place() + " is " + state
		if f.archive.Seen = state; len(a.GoodCopies()) == 0 {
			out.Findings.stop(fmt.Sprintf("%s, and backup %s has no copy", lost, a.Run), seeBackups(c))
			return w, nil, nil
		}
		out.Notes = append(out.Notes, lost+", so alsbot uses a copy.")
	}
	_, mount, findings := f.readTarget(rs)
	out.Findings.add(findings...)
	filled[f.placeholder] = []string{f.target()}
	steps := f.steps(mount, f.loadStep())
	last := len(steps) - 1
	return filled, steps[:last], []Step{steps[last].tolerated()}
}

// withDelivery adds to a procedure's verdict how its backup came to the node, if a copy was brought there.
func (v Verdict) withDelivery(c Cluster, p Plan, rs Results) Verdict {
	i := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Load != nil })
	if i < 0 {
		return v
	}
	a, _ := recordedArchive(c, p.Steps[i].Load.Archive) // the plan was made with this record
	brought := deliveryVerdict(c, a, p, rs)
	v.Archives, v.News, v.Concern = brought.Archives, brought.News, v.Concern || brought.Concern
	if brought.Outcome != Succeeded {
		v.Outcome, v.Next = Failed, brought.Next
		v.account = account{wrong: []string{brought.Summary}, touched: []string{"Nothing was restored"}}
		return v.written()
	}
	v.account.remarks = append(v.account.remarks, "alsbot used a copy of backup "+a.Run, brought.Summary)
	return v.written()
}
