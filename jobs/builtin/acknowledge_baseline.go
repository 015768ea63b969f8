package builtin

import (
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// acceptServices deletes the baselines of the hosts on which a run, or a run that it continues, is unfinished. The next roll then takes
// those hosts as they are. It returns a sentence that says so, or "" if there is no such host.
//
// The first acknowledgement of a lost run accepts nothing: people must give it to unblock the queue, before any comparison showed them
// the host.
func acceptServices(tx store.Tx, r *runs.Run) (sentence string, err error) {
	if !r.State.Final() || awaitsAcknowledgement(*r) {
		return "", nil
	}

	runIDs, err := idsWithContinued(tx, *r)
	if err != nil {
		return "", err
	}
	records, err := machinestore.Of(tx, r.Request.Cluster)
	if err != nil {
		return "", err
	}
	isLeftByRun := func(item machine.Item) bool {
		return item.Kind == machine.Unfinished && slices.Contains(runIDs, item.Run)
	}

	var hosts []string
	for _, host := range slices.Sorted(maps.Keys(records)) {
		if records[host].Baseline == nil || !slices.ContainsFunc(records[host].Items, isLeftByRun) {
			continue
		}
		hosts = append(hosts, host)
		name := machine.Name{Cluster: r.Request.Cluster, Node: host}
		if err := machinestore.Update(tx, name, func(state *machine.State) { state.Left.Baseline = nil }); err != nil {
			return "", err
		}
	}

	if len(hosts) == 0 {
		return "", nil
	}
	return "What runs on " + prose.NameOrCount(hosts, "host") + " now counts as normal. ", nil
}

// idsWithContinued returns the ID of a run, followed by the IDs of the earlier runs that it continues as a retry.
func idsWithContinued(tx store.Tx, r runs.Run) ([]string, error) {
	continued, err := runs.Continued(tx, r)
	if err != nil {
		return nil, err
	}

	ids := []string{r.ID}
	for _, earlier := range continued {
		ids = append(ids, earlier.ID)
	}
	return ids, nil
}

// hasBaseline reports whether a run took the baseline of a host.
func hasBaseline(r *runs.Run) bool {
	return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Services.Baseline != nil })
}
