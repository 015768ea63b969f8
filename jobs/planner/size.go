package planner

import (
	"fmt"
	"time"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/jobs/queue"
	"alsbot/jobs/reach"
	"alsbot/store"
)

// placeholderBootID stands for a boot ID in the estimate of a record's size. Every boot ID has this length.
const placeholderBootID = "00000000-0000-0000-0000-000000000000"

// stopIfTooLarge stops the plan of a change whose record can't hold the results of all its steps. Such a run would end halfway.
func (p *Planner) stopIfTooLarge(op model.Operation, r runs.Run, cluster model.Cluster, plan *model.Plan) error {
	isUnstartedChange := r.Effect != model.Read && r.State != runs.Running
	wouldRun := len(plan.Steps) > 0 && !IsStopped(*plan)
	if !isUnstartedChange || !wouldRun {
		return nil
	}

	size, err := p.afterLastStep(r, cluster, plan).RecordSize()
	if err != nil || size <= store.MaxValue {
		return err
	}

	nodes := max(len(plan.Targets), 1)
	fitting := nodes * (store.MaxValue * 9 / 10) / size // A tenth is left for what the estimate lacks.
	plan.Findings.Add(model.Finding{Level: model.Stop, Key: "too-large", Fix: howToShrink(op, cluster, fitting),
		Text: fmt.Sprintf("The record of %s on %s would exceed the %d MiB that alsbot can store for a run",
			prose.Count(len(plan.Steps), "step"), prose.Count(nodes, "node"), store.MaxValue>>20)})
	return nil
}

// howToShrink returns the advice that leads to a smaller plan. fitting is how many nodes the plan could have.
func howToShrink(op model.Operation, cluster model.Cluster, fitting int) model.Advice {
	takesNodes := takesFlag(op, model.FlagNode)
	nodes := prose.Count(fitting, "node")
	switch {
	case fitting > 0 && cluster.IsHosts():
		return model.Advise("In the config, divide @%s into clusters of up to %s, and put them into a group.", cluster.Name, nodes)
	case fitting > 0 && takesNodes:
		return model.Advise("Choose up to %s with --node.", nodes)
	}
	return model.Advise("Divide the work into several commands with fewer steps.")
}

// afterLastStep predicts a run's record after all steps of a plan have succeeded, so that its size can be checked before the start.
// It returns the smallest possible record, without output and verdict, so that its size stops no plan that could be completed.
func (p *Planner) afterLastStep(r runs.Run, cluster model.Cluster, plan *model.Plan) runs.Run {
	r.Cluster = cluster
	r.Plan = plan
	queue.MarkRunning(&r)
	now := r.Started.Truncate(10 * time.Nanosecond) // A time is stored without its final zeros, so some are shorter than others.

	runsDirIDs := map[string]string{}
	for _, bound := range plan.Targets {
		if target, err := p.Prober.Target(cluster, bound.Node); err == nil {
			runsDirIDs[bound.Node] = reach.RunsDirID(target)
		}
	}

	for i := range r.Steps {
		s := &r.Steps[i]
		s.Started = now
		s.Ended = now
		s.Exit = new(int)

		switch {
		case s.Step.If != "": // The step runs only if the node needs a reboot, and it may need none.
			s.Reboot.State = turn.Needless
		case s.Step.Turn.Waits():
			// alsbot itself does the waiting, so no command is left on the node.
			s.Sent = true
		default:
			s.Sent = true
			s.Place = runsDirIDs[s.Step.Node]
			s.Begun = !s.Step.Repeatable && !s.Step.Reboots // A node may go down before it confirms the order to reboot.
			if s.Step.Reboots {
				s.Reboot = turn.Reboot{State: turn.Rebooted, From: placeholderBootID}
			}
		}
	}

	return r
}
