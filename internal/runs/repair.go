package runs

import (
	"errors"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/turn"
	"alsbot/internal/patch/failedhost"
	"alsbot/internal/patch/osupdates"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// This file gives failed runs the next step of a repair, and keeps that advice up to date.

// adviseRepair makes the next step for a broken host the advice of a run that has failed there. Nothing starts behind a lost run, so
// that keeps its own advice.
func adviseRepair(tx store.Tx, r *Run) error {
	if r.State == Succeeded || r.State == Lost {
		return nil
	}

	ways, err := machinestore.RollbackPlans(tx, r.Request.Cluster)
	hosts := slices.DeleteFunc(r.failedHosts(), func(host string) bool { return ways[host].Run == "" })
	if len(hosts) == 0 {
		return err
	}

	w := ways[hosts[0]]
	r.Repair.Host = hosts[0]
	if r.Next.Buttons == nil { // Otherwise the plan has stopped at the host, and has this advice already.
		r.advise(failedhost.AfterRoll(w, r.Next, roll.GoOn(r.ID)))
	}

	cases, unread := machinestore.SuspectsOf(tx, r.Request.Cluster)
	if r.Verdict != nil && !osupdates.IsUndo(r.Request) {
		r.Verdict.Summary = strings.Join(append([]string{r.Verdict.Summary}, failedhost.Consequences(w, cases.HeldBy(r.ID, w.Works))...), " ")
	}
	return errors.Join(err, unread)
}

func (r *Run) advise(next model.Advice) {
	r.Next = next
	if r.Verdict != nil {
		r.Verdict.Next = next
	}
}

// failedHosts returns the hosts whose turns have failed, or the subjects of the finding that has stopped the plan.
func (r *Run) failedHosts() (hosts []string) {
	for _, s := range r.Steps {
		if s.Bad() && s.Step.Turn.Node != "" && s.Step.Turn.Phase != turn.Others {
			hosts = append(hosts, s.Step.Turn.Node)
		}
	}
	f, _ := r.Plan.Stopped()
	return prose.Unique(slices.Concat(hosts, f.Subjects, f.Nodes))
}

// recentRuns is how many of a cluster's runs are searched for advice that is out of date.
const recentRuns = 200

// renewAdvice gives the earlier failures of a repair its present step, once an undo or a patch has ended. Their messages would
// otherwise offer a step that was taken already.
func renewAdvice(tx store.Tx, ended *Run) error {
	if ended.Request.Dry || !osupdates.IsUndo(ended.Request) && (!osupdates.IsPatch(ended.Request) || ended.Started.IsZero()) {
		return nil
	}
	if held := ended.Cluster.Suspects; len(held.Held)+len(held.Allowed) == 0 {
		return nil
	}

	var failed []string
	searched := 0
	err := LatestHeads(tx, ended.Request.Cluster, func(r Run) bool {
		if r.State == Failed && r.ID != ended.ID {
			failed = append(failed, r.ID)
		}
		searched++
		return searched < recentRuns
	})

	ways, unread := machinestore.RollbackPlans(tx, ended.Request.Cluster)
	err = errors.Join(err, unread)
	for _, id := range failed {
		outline, unread := getExistingOutline(tx, id)
		old := outline.run()
		err = errors.Join(err, unread)
		if old.Repair.Host == "" || old.Repair.InProgress() {
			continue
		}

		next, host := failedhost.AfterRepair(old.Request.Cluster, old.Repair.Host), ""
		if w, isBroken := ways[old.Repair.Host]; isBroken {
			next, host = failedhost.Advice(w, model.Advice{}), old.Repair.Host
		}

		if !slices.Equal(next.Offers, old.Next.Offers) {
			err = errors.Join(err, Post(tx, Outgoing{Kind: PostRun, Run: id}), amend(tx, id, func(r *Run) {
				r.Repair.Host = host
				r.advise(next)
			}))
		}
	}

	return err
}
