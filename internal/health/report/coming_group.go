package report

import (
	"fmt"
	"time"
)

// Folded is one line in a list of what is coming. For a schedule on a group, it stands for all clusters on which the same will
// happen at the same time. Its Event is that of the first cluster.
type Folded struct {
	Event
	// Clusters is nil unless the event belongs to a schedule on a group.
	Clusters []string
}

// IsMember reports whether the event is one cluster's part of a schedule on a group.
func (e Event) IsMember() bool { return e.Group != "" && e.Cluster != "" }

// Fold turns the coming events into lines, in the same order. A schedule on a group of clusters has an event for each cluster.
// Those events share one line if they differ only in their cluster.
func Fold(events []Event) (lines []Folded) {
	type lineKey struct {
		schedule, skipped string
		at, resumes       time.Time
	}
	lineOf := map[lineKey]int{}

	for _, e := range events {
		if !e.IsMember() {
			lines = append(lines, Folded{Event: e})
			continue
		}

		key := lineKey{e.Schedule, e.Skipped, e.At.UTC(), e.Resumes.UTC()}
		isItselfFrozen := e.Frozen == e.Cluster
		if isItselfFrozen { // The reasons name different clusters, so only the terms of the freezes are compared.
			key.skipped = "each is " + e.Freeze
		}
		if e.Paused { // The time of a paused schedule doesn't matter.
			key.at = time.Time{}
		}

		if i, ok := lineOf[key]; ok {
			lines[i].Clusters = append(lines[i].Clusters, e.Cluster)
			lines[i].Skipped = key.skipped
			lines[i].eachFrozen = isItselfFrozen
		} else {
			lineOf[key] = len(lines)
			lines = append(lines, Folded{Event: e, Clusters: []string{e.Cluster}})
		}
	}

	return lines
}

// Where returns the words that follow a schedule's name or command to say which clusters the line stands for. It is "" unless the
// schedule is on a group.
func (f Folded) Where() string {
	switch len(f.Clusters) {
	case 0:
		return ""
	case 1, 2:
		return " on " + NameClusters(f.Clusters)
	}
	return fmt.Sprintf(" on %d clusters of @%s", len(f.Clusters), f.Group)
}
