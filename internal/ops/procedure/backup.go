package procedure

import (
	"maps"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// A procedure can take the ID of a file that a hook or a procedure has produced, such as a dump to restore. In its
// steps, the parameter stands for a path on the node that has the file with its recorded SHA-256: the original if it
// is still there, and otherwise a private copy that alsbot brings first and removes afterwards.

// neededFile is the backup that a procedure's request names, and the node whose steps read it.
type neededFile struct {
	archives.Transfers
	placeholder string
}

// neededFile returns the backup that a request names; nil if the procedure takes none.
func (p Procedure) neededFile(r model.Request, c model.Cluster, values model.Placeholders) (*neededFile, error) {
	i := slices.IndexFunc(p.Params, model.Param.TakesBackup)
	if i < 0 {
		return nil, nil
	}

	placeholder := "{" + p.Params[i].Name + "}"
	node, err := p.readerOf(placeholder, c, values)
	if err != nil {
		return nil, err
	}

	a, err := archives.NamedBackup(p.Params[i], c, r.Arg(i), node)
	if err != nil {
		return nil, err
	}
	return &neededFile{archives.NewTransfers(c, node, a), placeholder}, nil
}

// chooseLatest replaces `latest` by the newest fitting file. On plain hosts, that is a file of the host that will read it.
func (p Procedure) chooseLatest(r model.Request, c model.Cluster) (model.Request, error) {
	i := slices.IndexFunc(p.Params, model.Param.TakesBackup)
	values, err := p.placeholders(r, c, nil)
	var host string
	if err == nil && c.IsHosts() {
		host, err = p.readerOf("{"+p.Params[i].Name+"}", c, values)
	}

	if err == nil {
		r.Args = slices.Clone(r.Args)
		r.Args[i], err = archives.LatestFile(p.Params[i], c, host)
	}

	return r, err
}

// readerOf returns the one node whose steps use a placeholder.
func (p Procedure) readerOf(placeholder string, c model.Cluster, values model.Placeholders) (string, error) {
	tasks := slices.DeleteFunc(slices.Clone(p.Steps), func(t model.Task) bool { return !taskUses(t, placeholder) })
	readers, err := tasksOn(c, "step", tasks, values)
	if err != nil {
		return "", err
	}

	var nodes []string
	for _, s := range readers {
		nodes = append(nodes, s.Node)
	}

	nodes = prose.Unique(nodes)
	if len(nodes) != 1 {
		return "", model.Refuse(model.Advise("In alsbot's config, let `on` of these steps name one node."),
			"the steps that use %s would run on %s, but a backup is restored on one", placeholder, prose.Count(len(nodes), "node"))
	}
	return nodes[0], nil
}

func (f *neededFile) probes() []model.Step {
	if f == nil {
		return nil
	}
	return f.Probes()
}

// provide adds the backup's facts and findings to a plan. It returns the placeholders with the file's path, and the
// steps that go before and after the procedure's own.
func (f *neededFile) provide(out *model.Plan, c model.Cluster, values model.Placeholders,
	rs model.Results) (filled model.Placeholders, before, after []model.Step) {
	if f == nil {
		return values, nil, nil
	}
	filled = maps.Clone(values)
	filled[f.placeholder], before, after = f.Provide(out, c, rs)
	return filled, before, after
}
