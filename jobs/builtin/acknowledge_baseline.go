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

// acceptServices makes the present services count as normal on the hosts that a run, or an earlier run that it retries, left unfinished.
// It deletes each host's baseline, the record of what ran there before the change, so the next change takes the host as it is.
// It returns a sentence that says so, or "" if there is no such host.
//
// The first acknowledgement of a lost run, whose outcome is unknown, accepts nothing. People must give it to unblock the queue, before
// any comparison with the baseline showed them the host.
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

// hasBaseline reports whether a run recorded which services ran on a host, for a comparison after its change.
func hasBaseline(r *runs.Run) bool {
	return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Services.Baseline != nil })
}
