package daily

import (
	"cmp"
	"time"

	"alsbot/internal/gate"
	"alsbot/internal/grammar"
	"alsbot/internal/model"
	"alsbot/jobs/internal/policy"
	"alsbot/report"
	"alsbot/runs"
	"alsbot/store"
)

// forbidden returns those next steps of a cluster's problems that a freeze would refuse now.
func (rp *Reporter) forbidden(tx store.Tx, c report.Cluster, now time.Time) (commands []model.Typed, err error) {
	if len(c.Freezes) == 0 {
		return nil, nil
	}
	for _, about := range c.Concerns(now) {
		r, isRun, err := rp.runFor(tx, c.Name, about.Do)
		if err != nil {
			return nil, err
		}
		if !isRun {
			continue
		}
		answer, err := rp.Queues.AskGate(tx, r, gate.Request, gate.Found{})
		if err != nil {
			return nil, err
		}
		if answer.Ends() && answer.Rule == gate.NotFrozen {
			commands = append(commands, about.Do)
		}
	}
	return commands, nil
}

// runFor returns the run that a suggested command would request now. A command such as `acknowledge` requests none.
func (rp *Reporter) runFor(tx store.Tx, cluster string, command model.Typed) (r runs.Run, isRun bool, err error) {
	catalogue := policy.CommandsOn(rp.Config, rp.Commands, cluster)
	req, unparsed := grammar.Parse(string(command), catalogue)
	op, known := catalogue.Find(req.Operation)
	switch {
	case unparsed != nil, !known:
	case op.Builtin && op.Name == "retry" && len(req.Args) > 0:
		before, kept, err := runs.Head(tx, req.Args[0])
		return newRun(before.Request.Plain(), before.Effect), kept, err
	case op.Builtin && op.Name == "schedule run":
		if i := rp.Config.ScheduleOn(req.Arg(0), cmp.Or(req.Cluster, cluster)); i >= 0 {
			own, invalid := policy.ScheduledRun(rp.Config, rp.Commands, rp.Config.Schedules[i])
			return newRun(own.Request, own.Effect), invalid == nil, nil
		}
	case !op.Builtin:
		req.Cluster = cmp.Or(req.Cluster, cluster)
		return newRun(req, op.Effect(req)), true, nil
	}
	return r, false, nil
}

func newRun(req model.Request, effect model.Effect) runs.Run {
	return runs.Run{Request: req, Effect: effect, State: runs.Planned, Asked: time.Now()}
}
