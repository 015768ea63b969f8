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

// neededFile returns the backup whose ID is an argument of a procedure, such as a dump to restore. The result includes the transfers that
// bring the file to the node whose steps read it. It is nil if the procedure takes no backup.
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

// chooseLatest returns the request with the argument `latest` replaced by the ID of the newest backup that fits the procedure's parameter.
// On plain hosts, it prefers the backups of the host that will read the file. The procedure must have a parameter that takes a backup.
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

// readerOf returns the node that reads the backup which a procedure takes. That is the node whose steps use the backup's placeholder, such
// as {DUMP}. It returns a refusal unless there is exactly one such node.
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

// provide plans how a backup, such as a dump to restore, gets to the node on which a procedure reads it. It adds the backup's facts and
// findings to the plan, and returns the placeholders with the file's path on that node. If the file has to be copied there, before contains
// the steps for that, and after those that remove the copy. If f is nil, the procedure takes no backup, and the placeholders stay the same.
func (f *neededFile) provide(plan *model.Plan, c model.Cluster, values model.Placeholders,
	rs model.Results) (filled model.Placeholders, before, after []model.Step) {
	if f == nil {
		return values, nil, nil
	}
	filled = maps.Clone(values)
	filled[f.placeholder], before, after = f.Provide(plan, c, rs)
	return filled, before, after
}
