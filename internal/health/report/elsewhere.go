package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/printed"
	"alsbot/store"
)

// Holding says how much of some patches or package versions a cluster has.
type Holding struct {
	Cluster string
	// Count is how many of the patches or versions the cluster has. Whole is true if it has all, on every node that needs them.
	Count int
	Whole bool
	// Since is when the cluster got the last of them. If FirstSeen is true, alsbot didn't install that last one, and only saw it then.
	Since     time.Time
	FirstSeen bool
}

// HoldingOf returns how many of some ALS patches or package versions a cluster is known to have installed, and since when.
// The list must not be empty.
func HoldingOf(tx store.Tx, cluster string, list []model.Software) (Holding, error) {
	arePackages := list[0].Version != "" // A patch has no version.
	inv, err := readInventory(tx, cluster, arePackages)
	if err != nil {
		return Holding{}, err
	}

	holding := Holding{Cluster: cluster, Whole: true}
	for _, software := range list {
		entries := inv.named(software.Name)
		i := slices.IndexFunc(entries, func(e entry) bool { return e.Software == software && !e.Missing })
		if i < 0 {
			holding.Whole = false
			continue
		}

		installed := entries[i]
		holding.Count++

		// The version isn't on all nodes if some node still has an older one.
		isOlder := func(e entry) bool { return apt.CompareVersions(e.Version, software.Version) < 0 }
		if installed.Partly || slices.ContainsFunc(entries, isOlder) {
			holding.Whole = false
		}
		if installed.Since.After(holding.Since) {
			holding.Since = installed.Since
			holding.FirstSeen = installed.Run == "" // No run of alsbot installed this version.
		}
	}

	return holding, nil
}

// MaxProblem is how many characters of a cluster's problem fit into the line of a request.
const MaxProblem = 50

// Elsewhere says in two short sentences which of some clusters have these patches or package versions, since when, and how healthy
// those clusters are. It names the cluster that has had all of them the longest, and the one in the worst health.
func Elsewhere(tx store.Tx, cfg *config.Config, clusters []config.Cluster, list []model.Software, now time.Time) (string, error) {
	var holdings []Holding
	health := map[string]Health{}
	for _, in := range clusters {
		holding, err := HoldingOf(tx, in.Name, list)
		if err != nil {
			return "", err
		}
		if holding.Count == 0 {
			continue
		}

		c, err := ReadWhole(tx, cfg, in, now)
		if err != nil {
			return "", err
		}
		holdings = append(holdings, holding)
		health[in.Name] = c.Health(now)
	}

	if len(holdings) == 0 {
		return "Not installed anywhere else, as far as alsbot has seen.", nil
	}
	return whereInstalled(holdings, list) + " " + howHealthy(holdings, health, now), nil
}

// whereInstalled says on which clusters some patches or package versions are installed, as in "Already on @staging since …".
// Each holding says how much of the list one cluster has, and there has to be at least one. The sentence names the cluster
// that has had the most the longest, and mentions the others. Clusters that have the whole list are preferred.
func whereInstalled(holdings []Holding, list []model.Software) string {
	var whole []Holding
	for _, holding := range holdings {
		if holding.Whole {
			whole = append(whole, holding)
		}
	}

	text, candidates := "Already on @", whole
	if len(whole) == 0 {
		text, candidates = "Partly on @", holdings
	}

	best := slices.MinFunc(candidates, func(a, b Holding) int { return cmp.Or(b.Count-a.Count, a.Since.Compare(b.Since)) })
	text += best.Cluster
	if best.Count < len(list) {
		text += fmt.Sprintf(" (%d of %d)", best.Count, len(list))
	}

	since := " since "
	// alsbot didn't install it, and so knows only when it first saw it.
	if best.FirstSeen {
		since = ", first seen "
	}
	text += since + inUTC(best.Since)

	hasOthers := len(holdings) > 1
	switch {
	case hasOthers && len(candidates) == len(holdings):
		text += ", and on " + otherClusters(holdings, best.Cluster)
	case hasOthers:
		text += ", and at least partly on " + otherClusters(holdings, best.Cluster)
	}

	return text + "."
}

// otherClusters names the only cluster besides the given one, or counts the others if there are several.
func otherClusters(holdings []Holding, besides string) string {
	var others []string
	for _, holding := range holdings {
		if holding.Cluster != besides {
			others = append(others, holding.Cluster)
		}
	}

	if len(others) == 1 {
		return "@" + others[0]
	}
	return fmt.Sprintf("%d other clusters", len(others))
}

// howHealthy returns a sentence about the health of the clusters that already have some patches or versions (holdings).
// It names the worst. Good health is given with its time, because the message may stay as it is for hours.
func howHealthy(holdings []Holding, health map[string]Health, now time.Time) string {
	byRank := func(a, b Holding) int { return cmp.Compare(health[a.Cluster].Rank(), health[b.Cluster].Rank()) }
	worst := slices.MinFunc(holdings, byRank).Cluster
	state, problems := health[worst].State(), health[worst].Problems

	var inSameState []Holding
	for _, holding := range holdings {
		if health[holding.Cluster].State() == state {
			inSameState = append(inSameState, holding)
		}
	}

	names := "@" + worst
	if len(inSameState) > 1 {
		names += " and " + otherClusters(inSameState, worst)
	}

	isOnlyCluster := len(holdings) == 1
	switch {
	case state == Good && isOnlyCluster:
		return "Healthy at " + inUTC(now) + "."
	case state == Good:
		return "All healthy at " + inUTC(now) + "."
	case state == Unknown && isOnlyCluster:
		return "Its health is unknown."
	case state == Unknown:
		return "Health unknown: " + names + "."
	case len(inSameState) == 1 && len(problems) > 0:
		// Name the cluster. Otherwise the problem would seem to belong to the cluster that the request is for.
		return "⚠️ " + names + " isn't healthy: " + printed.Printable(strings.TrimSuffix(problems[0].Text, "."), MaxProblem) + "."
	}

	return "⚠️ Not healthy: " + names + "."
}

// inUTC returns a time in the form that Slack shows in the reader's time zone.
func inUTC(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
