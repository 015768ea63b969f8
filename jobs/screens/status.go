package screens

import (
	"cmp"
	"context"
	"slices"
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/ops/status"
	"alsbot/internal/patch/openitem"
	"alsbot/internal/patch/roll"
	"alsbot/internal/records/problemstore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// markProblems marks the rows of the answer to `status` with how serious their problems are, such as urgent or muted. It works out those
// problems from the verdict, because the store gets the results of this `status` only later.
func (w Writer) markProblems(ctx context.Context, r runs.Run, verdict *model.Verdict) error {
	cluster, isConfigured := w.Config.Cluster(r.Request.Cluster)
	checkResults, isStatus := verdict.Data.CheckResults()
	hasStatusScreen := isStatus && len(verdict.Screen) > 0
	if !isConfigured || !hasStatusScreen {
		return nil
	}

	facts := problem.Facts{Cluster: cluster.Name, Hosts: cluster.HostNames(), Now: cluster.Now(), Roles: verdict.Data.Roles,
		Items: openitem.List{Cluster: cluster.Name, Hosts: cluster.IsHosts(), Items: verdict.Data.OpenItems}}
	err := w.Store.View(ctx, func(tx store.Tx) (err error) {
		if facts.AlertHistory, err = problem.ReadAlertHistory(tx, cluster.Name, time.Now()); err != nil {
			return err
		}
		before, err := problemstore.CheckResultsOf(tx, cluster.Name)
		if err != nil {
			return err
		}

		// Busy is set while another run is at work on the cluster.
		isBackingUp := func() bool { return r.Cluster.Busy != "" }
		check := problemstore.Check{Cluster: cluster.Name, At: time.Now(), CheckResults: checkResults, IsBackingUp: isBackingUp}
		facts.CheckResults, err = check.After(tx, before.All)
		return err
	})
	if err != nil {
		return err
	}

	if status.IsOfSome(r.Request) { // With --node, only the hosts that were read count.
		facts.Hosts = hostsRead(r)
		isOfOtherHost := func(result machine.CheckResult) bool { return !slices.Contains(facts.Hosts, result.Host) }
		facts.CheckResults = slices.DeleteFunc(facts.CheckResults, isOfOtherHost)
	}

	problem.Find(facts).MarkStatus(verdict)
	return nil
}

// hostsRead returns the plain hosts that `status --node` asked.
func hostsRead(r runs.Run) []string {
	choice, _ := roll.Choose(r.Request, r.Cluster) // Planning already refused an unknown host.
	return choice.Nodes
}

// describeHost adds to the status of one plain host what the store knows of its updates and backups. It adds its two lines even after
// an error, from what could be read.
func (w Writer) describeHost(ctx context.Context, r runs.Run, verdict *model.Verdict) error {
	cluster, _ := w.Config.Cluster(r.Request.Cluster)
	isStatusOfSomeHosts := status.IsOfSome(r.Request) && cluster.IsHosts()
	if !isStatusOfSomeHosts || len(verdict.Screen) == 0 {
		return nil
	}
	hosts := hostsRead(r)
	if len(hosts) != 1 {
		return nil
	}

	return w.Store.View(ctx, func(tx store.Tx) error {
		known, err := report.ReadWhole(tx, w.Config, cluster, time.Now())
		if err != nil {
			return err
		}

		health := known.Health(cluster.Now())
		host := health.List.Host(hosts[0])

		updates := cmp.Or(host.Fixes, "no fix is waiting")
		// Why is the reason why the waiting updates aren't known.
		if host.Fixes == "" && health.Patches.Why != "" {
			updates = "unknown"
		}
		if !host.Patched.IsZero() {
			updates += "; patched " + prose.Age(time.Now(), host.Patched) + " ago"
		}

		lastBackup := "none"
		if !host.BackedUp.IsZero() {
			lastBackup = prose.Age(time.Now(), host.BackedUp) + " old"
		}

		verdict.Screen = append(verdict.Screen, model.Line{Head: "Updates", Text: updates}, model.Line{Head: "Backup", Text: lastBackup})
		return nil
	})
}
