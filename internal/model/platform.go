package model

// Platform is what this package needs from those above it. alsbot itself needs only the catalogue: a stored plan has no functions,
// and finds its operation by name.
//
// The functions implement the methods of the same names in this file, which releases have promised to other programs. Each takes
// the receiver first. alsbot calls those functions directly, so add no such method.
type Platform struct {
	// Operations is the catalogue in which a stored plan finds its operation.
	Operations *Catalogue

	Conclude           func(Operation, Request, Cluster, Plan, Results) Verdict
	Counts             func(Cluster, Results) Data
	Impact             func(Plan) Impact
	ImpactLine         func(Plan) string
	NoteElsewhere      func(*Plan, Cluster, Results)
	SayUnreachableOnce func(*Plan, Cluster, Results)
	SecondSources      func(Cluster, []Step, Results) []Step
	AnswerProbes       func(Cluster) []Step
	Answers            func(Cluster, Results) []Answer
	LogProbes          func(Verdict, Cluster) []Step
	WithHooks          func(Plan, Cluster, []Hook) (Plan, error)
	WithBackupID       func(Operation, Request, Cluster) (Request, error)
}

var platform = Platform{Operations: new(Catalogue)}

// Register installs the platform. Package als calls it once, while the program initializes.
func Register(p Platform) { platform = p }

// Lookup returns the registered operation with a name, as a kind of cluster has it. For a procedure or a command of alsbot itself,
// it returns the zero Operation, whose fields all mean "nothing special".
func Lookup(name string, kind ClusterKind) Operation {
	op, _ := platform.Operations.Find(name)
	return OnKind(op, kind)
}

// OperationOf is Lookup for a request. A procedure that has taken the name of an operation has none of that operation's traits.
func OperationOf(r Request, kind ClusterKind) Operation {
	if r.Definition != "" {
		return Operation{}
	}
	return Lookup(r.Operation, kind)
}

// OperationOfPlan returns the operation that has made a plan.
func OperationOfPlan(p Plan) Operation { return Lookup(p.Operation, kindOf(p.Steps...)) }

// RoleAction returns what the plan's operation does to the roles that it names.
func (p Plan) RoleAction() RoleAction { return OperationOfPlan(p).RoleAction }

// Conclude calls Judge, and adds to its verdict what is the same for all operations, such as the outcome of hooks. It also
// counts the patches and roles that the verification has read completely, and notes the maintenance mode, so that monitoring
// needs no read of its own.
func (op Operation) Conclude(r Request, c Cluster, p Plan, rs Results) Verdict {
	return platform.Conclude(op, r, c, p, rs)
}

// Counts counts the patches and roles that a plan's checks have read completely.
func (c Cluster) Counts(checks Results) Data {
	return platform.Counts(c, checks)
}

// Impact returns what the plan stops, the gravest first.
func (p Plan) Impact() Impact {
	return platform.Impact(p)
}

// ImpactLine says in one line what the plan interrupts, which roles stop, and for how long.
func (p Plan) ImpactLine() string {
	return platform.ImpactLine(p)
}

// NoteElsewhere notes which of the roles that stop also run on other nodes, which
// Impact needs, and warns of what the roles load when they start.
func (p *Plan) NoteElsewhere(c Cluster, seen Results) {
	platform.NoteElsewhere(p, c, seen)
}

// SayUnreachableOnce replaces the findings about unreachable nodes by one, if one of them stops the plan. Each check that
// needs such a node would otherwise report it in its own words.
func (p *Plan) SayUnreachableOnce(c Cluster, checks Results) {
	platform.SayUnreachableOnce(p, c, checks)
}

// SecondSources returns the probes to run because the answers of some steps can't be read. The caller adds their results
// to the others. It returns none for a node that didn't answer or has no kato: another question wouldn't help.
func (c Cluster) SecondSources(steps []Step, rs Results) []Step {
	return platform.SecondSources(c, steps, rs)
}

// AnswerProbes returns a probe of each source that alsbot reads on a cluster's core.
func (c Cluster) AnswerProbes() []Step {
	return platform.AnswerProbes(c)
}

// Answers says which results of AnswerProbes, and of their second sources, alsbot understands.
func (c Cluster) Answers(rs Results) []Answer {
	return platform.Answers(c, rs)
}

// LogProbes returns the probe of the log of a role that didn't come up, or none. Conclude quotes the log's last error if it
// gets the result.
func (v Verdict) LogProbes(c Cluster) []Step {
	return platform.LogProbes(v, c)
}

// WithHooks returns the plan with the steps of hooks around its own. A plan that is stopped, or has nothing to do, gets no
// hooks.
func (p Plan) WithHooks(c Cluster, hooks []Hook) (Plan, error) {
	return platform.WithHooks(p, c, hooks)
}

// WithBackupID returns the request with the ID of the backup that `latest` stands for. The caller stores that request, so
// that a newer backup can't take the place of the one that was planned and approved. An error is a refusal.
func (op Operation) WithBackupID(r Request, c Cluster) (Request, error) {
	return platform.WithBackupID(op, r, c)
}
