// Package work describes what a run works on: its verb, its machines and its data. With that value, two runs can be compared.
//
// There are five comparisons, which differ on purpose:
//
//	Same       Would the second run only repeat the first?
//	Displaces  Does one restore replace the data that the other one was meant for?
//	Overlaps   Do two runs have a machine and some data in common?
//	Covers     Does a success replace a run that didn't finish?
//	Reaches    Does a run work on all machines of another one?
package work

import (
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/ops"
	"alsbot/internal/planning/probe"
)

// Work is what one run does, and to what.
type Work struct {
	// Verb is the operation without the word that chooses between a cluster and a node, such as "import".
	Verb string
	// Machines contains the nodes that the run is limited to. It is empty for the whole cluster. Skipped contains the nodes that --skip
	// leaves out.
	Machines, Skipped []string
	// Data contains the roles, packages, databases or other things that the run is limited to. It is empty for all.
	Data []string

	op      model.Operation
	request model.Request
	plan    model.Plan
}

// Of returns what a request works on: its verb, its machines and its data, such as packages or a database. With that, two runs can be
// compared. The plan is nil before the run has one.
func Of(r model.Request, c model.Cluster, plan *model.Plan) Work {
	w := Work{Verb: VerbOf(r), op: ops.OperationOn(c.Kind, r), request: r}
	if plan != nil {
		w.plan = *plan
	}

	// For a restore on a plain host, the plan says which data goes to which host.
	if w.restoresSource() {
		target := w.plan.Series[0]
		w.Machines = []string{target.Node}
		w.Data = []string{restoredData(r, target)}
		return w
	}

	w.Machines = machinesOf(c, r.Flag(model.FlagNode))
	w.Skipped = machinesOf(c, r.Flag(model.FlagSkip))
	if len(w.Machines) == 0 {
		w.Machines = w.defaultMachines(c)
	}

	// Unless the arguments are a list, such as packages, they mean something only together, and so count as one item.
	w.Data = slices.Concat(archives.ExportFlags(r), w.arguments(), w.selection())
	takesList := len(w.op.Params) > 0 && w.op.Params[0].Many
	if !takesList && len(w.Data) > 0 {
		w.Data = []string{strings.Join(w.Data, " ")}
	}

	return w
}

// OfRequest returns the work of a request as far as the request alone shows it, without its cluster and its plan.
func OfRequest(r model.Request) Work { return Of(r, model.Cluster{}, nil) }

// VerbOf returns a request's operation without a last word "cluster" or "node", such as "import".
func VerbOf(r model.Request) string {
	return strings.TrimSuffix(strings.TrimSuffix(r.Operation, " cluster"), " node")
}

// machinesOf returns the nodes that the value of --node or --skip stands for, as steps name them. A word that the cluster doesn't
// know stays as it is.
func machinesOf(c model.Cluster, list string) (machines []string) {
	for word := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
		role, isRole := strings.CutPrefix(word, model.RolePrefix)
		if !isRole || len(c.NodesWith(role)) == 0 {
			machines = append(machines, c.StepNode(c.CanonicalName(word)))
			continue
		}
		for _, n := range c.NodesWith(role) {
			machines = append(machines, n.Name())
		}
	}

	return machines
}

// defaultMachines returns the machines that a request without --node works on. nil stands for the whole cluster. An operation for a single
// node, such as `upgrade node`, works on the core, and `export node` on the node that it exports.
func (w Work) defaultMachines(c model.Cluster) []string {
	isForOneNode := strings.HasSuffix(w.op.Name, " node") || w.request.Has(probe.FlagOnlyThis)
	switch {
	case !isForOneNode, w.restores(): // A restore of the core replaces the data of the whole cluster.
		return nil
	case w.op.Purpose == model.TakesBackup:
		return []string{c.StepNode(archives.ExportNode(w.request, c))}
	}
	return []string{model.Core}
}

// restoredData names what a restore on a plain host writes, so that two restores with the same name conflict. A database takes the place of
// the live one, whichever backup it comes from. Files, a server's accounts and a database that is restored beside the live one replace
// nothing, so their names include the backup.
func restoredData(r model.Request, target model.SeriesWork) string {
	if r.Has(archives.FlagFile) {
		return r.Flag(archives.FlagFile) + " from " + r.Arg(0)
	}
	if target.Part.Database != "" && !r.Has(archives.FlagBeside) {
		return target.Part.Name()
	}
	return target.Part.Name() + " from " + target.Backup
}

// arguments returns the arguments of the request, unless they only say where the data of a restore comes from.
func (w Work) arguments() []string {
	if w.restores() {
		return nil
	}
	return w.request.Args
}

// selection returns the name of the only data that a backup takes, as a list of one. It is empty for any other run.
func (w Work) selection() []string {
	if !archives.IsSelective(w.request) {
		return nil
	}
	return []string{w.request.Flag(archives.FlagOf)}
}

// restores reports whether the run loads a backup into its cluster.
func (w Work) restores() bool { return w.op.Purpose == model.RestoresBackup }

// restoresSource reports whether the run has a plan to restore a source of a plain host. Only that plan says where the backup goes.
func (w Work) restoresSource() bool { return w.restores() && len(w.plan.Series) > 0 }

// OnlyBacksUp reports whether the run does nothing but take a backup, or copy or prune backups as alsbot does by itself.
// A procedure counts only if each step of its plan produces a file.
func (w Work) OnlyBacksUp() bool {
	isProcedure := w.request.Definition != ""
	if !isProcedure {
		return w.op.Purpose == model.TakesBackup || w.op.Automatic
	}

	// Each step that makes a file is followed by a step that reads it, which has the file's path in Produces.
	files := 0
	for _, s := range w.plan.Steps {
		if s.Produces != "" {
			files++
		}
	}

	onlyMakesFiles := files > 0 && len(w.plan.Steps) == 2*files
	return w.plan.Effect == model.Change && onlyMakesFiles
}

// Target returns the machines and the data as one text, which is "" for the whole cluster. This text is stored, so its form must stay.
func (w Work) Target() string {
	if w.restoresSource() {
		return strings.Join(slices.Concat(w.Machines, w.Data), " ")
	}
	return strings.Join(slices.Concat(archives.ExportFlags(w.request), w.request.Flags[model.FlagNode], w.arguments(), w.selection()), " ")
}

// Extent returns the choices of a request on which the run's duration depends, such as its nodes and the roles to restart, as one text.
// This text is stored, so its form must stay.
func (w Work) Extent() string {
	words := slices.Concat(archives.ExportFlags(w.request), w.request.Flags[model.FlagNode], w.selection())
	if w.request.Has(probe.FlagNoRestart) {
		words = append(words, probe.FlagNoRestart)
	}
	if w.request.Has(archives.FlagFile) {
		words = append(words, archives.FlagFile)
	}

	isProcedure := w.op.Name == ""
	takesRoleOrUnit := len(w.op.Params) > 0 && (w.op.Params[0].Kind == model.KindRole || w.op.Params[0].Kind == model.KindUnit)
	if isProcedure || takesRoleOrUnit {
		words = append(words, w.request.Args...)
	}

	slices.Sort(words)
	return strings.Join(words, " ")
}
