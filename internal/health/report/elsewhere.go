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
	// Count is how many of them the cluster has. Whole is true if it has all, on every node that needs them.
	Count int
	Whole bool
	// Since is when the cluster got the last of them. If FirstSeen is true, alsbot didn't install that one, and only saw it then.
	Since     time.Time
	FirstSeen bool
}

// HoldingOf returns how much of a list, which isn't empty, a cluster is known to have.
func HoldingOf(tx store.Tx, cluster string, list []model.Software) (Holding, error) {
	arePackages := list[0].Version != "" // A patch has no version.
	inv, err := readInventory(tx, cluster, arePackages)
	h := Holding{Cluster: cluster, Whole: true}
	for _, one := range list {
		entries := inv.named(one.Name)
		i := slices.IndexFunc(entries, func(e entry) bool { return e.Software == one && !e.Missing })
		if i < 0 {
			h.Whole = false
			continue
		}

		behind := slices.ContainsFunc(entries, func(e entry) bool { return apt.CompareVersions(e.Version, one.Version) < 0 })
		h.Count++
		h.Whole = h.Whole && !entries[i].Partly && !behind
		if entries[i].Since.After(h.Since) {
			h.Since = entries[i].Since
			h.FirstSeen = entries[i].Run == "" // No run of alsbot has installed it.
		}
	}

	return h, err
}

// MaxProblem is how many characters of a cluster's problem fit into the line of a request.
const MaxProblem = 50

// Elsewhere says in two short sentences which of some clusters have these patches or package versions, since when, and how healthy
// those clusters are. It names the cluster that has had all of them the longest, and the one in the worst health.
func Elsewhere(tx store.Tx, cfg *config.Config, clusters []config.Cluster, list []model.Software, now time.Time) (string, error) {
	var have []Holding
	health := map[string]Health{}
	for _, in := range clusters {
		h, err := HoldingOf(tx, in.Name, list)
		if err == nil && h.Count > 0 {
			var c Cluster
			c, err = ReadWhole(tx, cfg, in, now)
			have = append(have, h)
			health[in.Name] = c.Health(now)
		}
		if err != nil {
			return "", err
		}
	}

	if len(have) == 0 {
		return "Not installed anywhere else, as far as alsbot has seen.", nil
	}
	return whereInstalled(have, list) + " " + howHealthy(have, health, now), nil
}

// whereInstalled returns a sentence that names the cluster which has had the most of a list the longest, and mentions the others.
func whereInstalled(have []Holding, list []model.Software) string {
	whole := slices.DeleteFunc(slices.Clone(have), func(h Holding) bool { return !h.Whole })
	text, counted := "Already on @", whole
	if len(whole) == 0 {
		text, counted = "Partly on @", have
	}

	first := slices.MinFunc(counted, func(a, b Holding) int { return cmp.Or(b.Count-a.Count, a.Since.Compare(b.Since)) })
	text += first.Cluster
	if first.Count < len(list) {
		text += fmt.Sprintf(" (%d of %d)", first.Count, len(list))
	}

	since := " since "
	if first.FirstSeen {
		since = ", first seen "
	}

	text += since + inUTC(first.Since)
	switch more := len(have) - 1; {
	case more > 0 && len(counted) == len(have):
		text += ", and on " + otherClusters(have, first.Cluster)
	case more > 0:
		text += ", and at least partly on " + otherClusters(have, first.Cluster)
	}

	return text + "."
}

// otherClusters names the only cluster besides the given one, or counts the others if there are several.
func otherClusters(all []Holding, besides string) string {
	others := slices.DeleteFunc(slices.Clone(all), func(h Holding) bool { return h.Cluster == besides })
	if len(others) == 1 {
		return "@" + others[0].Cluster
	}
	return fmt.Sprintf("%d other clusters", len(others))
}

// howHealthy returns a sentence about the health of some clusters, which names the worst. Good health is given with its time,
// because the message may stay as it is for hours.
func howHealthy(have []Holding, health map[string]Health, now time.Time) string {
	worst := slices.MinFunc(have, func(a, b Holding) int { return cmp.Compare(health[a.Cluster].Rank(), health[b.Cluster].Rank()) })
	h := health[worst.Cluster]
	who := "@" + worst.Cluster
	alike := slices.DeleteFunc(slices.Clone(have), func(other Holding) bool { return health[other.Cluster].State() != h.State() })
	if len(alike) > 1 {
		who += " and " + otherClusters(alike, worst.Cluster)
	}

	switch one := len(have) == 1; {
	case h.State() == Good && one:
		return "Healthy at " + inUTC(now) + "."
	case h.State() == Good:
		return "All healthy at " + inUTC(now) + "."
	case h.State() == Unknown && one:
		return "Its health is unknown."
	case h.State() == Unknown:
		return "Health unknown: " + who + "."
	case len(alike) == 1 && len(h.Problems) > 0:
		// Name the cluster, or the problem would seem to be one of the cluster that the request is for.
		return "⚠️ " + who + " isn't healthy: " + printed.Printable(strings.TrimSuffix(h.Problems[0].Text, "."), MaxProblem) + "."
	}

	return "⚠️ Not healthy: " + who + "."
}

// inUTC returns a time in the form that Slack shows in the reader's time zone.
func inUTC(t time.Time) string { return t.UTC().Format("2006-01-02 15:04 MST") }
