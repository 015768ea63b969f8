package procedure

import (
	"maps"
	"slices"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/text/prose"
)

// A procedure can take the ID of a file that a hook or a procedure produced, such as a dump to restore. In the procedure's steps, the
// parameter stands for a path on the node that holds the file with its recorded SHA-256: the original if it is still there, and
// otherwise a private copy that alsbot transfers first and removes afterwards.

// neededFile is the backup that a procedure's request names, and the node whose steps read it.
type neededFile struct {
	archives.Transfers
	placeholder string
}

// neededFile returns the backup that a request names, with the transfers to the node that reads it. It is nil if the procedure takes none.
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

	archive, err := archives.NamedBackup(p.Params[i], c, r.Arg(i), node)
	if err != nil {
		return nil, err
	}
	return &neededFile{archives.NewTransfers(c, node, archive), placeholder}, nil
}

// chooseLatest returns the request with `latest` replaced by the ID of the newest file that fits the procedure's parameter. On plain
// hosts, it prefers the files of the host that will read the file. The procedure must have a parameter that takes a backup.
func (p Procedure) chooseLatest(r model.Request, c model.Cluster) (model.Request, error) {
	values, err := p.placeholders(r, c, nil)
	if err != nil {
		return r, err
	}

	i := slices.IndexFunc(p.Params, model.Param.TakesBackup)
	var host string
	if c.IsHosts() {
		host, err = p.readerOf("{"+p.Params[i].Name+"}", c, values)
		if err != nil {
			return r, err
		}
	}

	r.Args = slices.Clone(r.Args)
	r.Args[i], err = archives.LatestFile(p.Params[i], c, host)
	return r, err
}

// readerOf returns the node whose steps use a placeholder. It returns a refusal unless there is exactly one such node.
func (p Procedure) readerOf(placeholder string, c model.Cluster, values model.Placeholders) (string, error) {
	var tasks []model.Task
	for _, t := range p.Steps {
		if taskUses(t, placeholder) {
			tasks = append(tasks, t)
		}
	}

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

// probes returns the probes that planning the file's transfer needs. f is nil if the procedure takes no backup.
func (f *neededFile) probes() []model.Step {
	if f == nil {
		return nil
	}
	return f.Probes()
}

// provide adds the backup's facts and findings to a plan. It returns the placeholders with the file's path, and the steps that go
// before and after the procedure's own steps. If f is nil, the procedure takes no backup, and the placeholders stay as they are.
func (f *neededFile) provide(plan *model.Plan, c model.Cluster, values model.Placeholders,
	rs model.Results) (filled model.Placeholders, before, after []model.Step) {
	if f == nil {
		return values, nil, nil
	}
	filled = maps.Clone(values)
	filled[f.placeholder], before, after = f.Provide(plan, c, rs)
	return filled, before, after
}
