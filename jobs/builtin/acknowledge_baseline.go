package builtin

import (
	"errors"
	"maps"
	"slices"

	"alsbot/internal/machine"
	"alsbot/internal/records/machinestore"
	"alsbot/internal/runs"
	"alsbot/internal/text/prose"
	"alsbot/store"
)

// acceptServices ends the baselines of the hosts on which a run, or a run that it continues, is unfinished. The next roll then takes
// those hosts as they are. It returns a sentence that says so, or "" if there is no such host.
//
// People must acknowledge a lost run to unblock its queue, before any comparison has shown them the host. So that alone accepts nothing.
func acceptServices(tx store.Tx, r *runs.Run) (sentence string, err error) {
	if !r.State.Final() || (r.State == runs.Lost && r.Settled == nil) {
		return "", nil
	}

	continued, err := runs.Continued(tx, *r)
	records, unread := machinestore.Of(tx, r.Request.Cluster)
	err = errors.Join(err, unread)
	isOwn := func(item machine.Item) bool {
		isEarlier := slices.ContainsFunc(continued, func(earlier runs.Run) bool { return earlier.ID == item.Run })
		return item.Kind == machine.Unfinished && (item.Run == r.ID || isEarlier)
	}

	var hosts []string
	for _, host := range slices.Sorted(maps.Keys(records)) {
		if records[host].Baseline == nil || !slices.ContainsFunc(records[host].Items, isOwn) {
			continue
		}
		hosts = append(hosts, host)
		name := machine.Name{Cluster: r.Request.Cluster, Node: host}
		err = errors.Join(err, machinestore.Update(tx, name, func(s *machine.State) { s.Left.Baseline = nil }))
	}

	if len(hosts) == 0 {
		return "", err
	}
	return "What runs on " + prose.NameOrCount(hosts, "host") + " now counts as normal. ", err
}

// hasBaseline reports whether a run has taken the baseline of a host.
func hasBaseline(r *runs.Run) bool {
	return slices.ContainsFunc(r.Steps, func(s runs.StepRecord) bool { return s.Services.Baseline != nil })
}
