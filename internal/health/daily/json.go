package daily

import (
	"time"

	"alsbot/internal/health/problem"
	"alsbot/internal/health/report"
	"alsbot/internal/present/runjson"
)

// This file contains the daily report as `alsbot daily --json` prints it. docs/reference/json.md lists the fields.

// Figures is the daily report in the form of its JSON.
type Figures struct {
	From     time.Time        `json:"from"`
	To       time.Time        `json:"to"`
	Clusters []ClusterFigures `json:"clusters"`
	Problems []problem.Entry  `json:"problems"`
	Runs     []RunFigures     `json:"runs"`
	Slots    Slots            `json:"slots"`
	Waiting  []RunFigures     `json:"waiting"`
	Coming   []report.Event   `json:"coming"`
	Audit    string           `json:"audit"`
}

// ClusterFigures is one cluster in the daily report's JSON.
type ClusterFigures struct {
	Name          string               `json:"name"`
	Backup        *runjson.Backup      `json:"backup"`
	Newest        *runjson.Backup      `json:"newest"`
	Series        []SeriesFigures      `json:"series,omitempty"`
	Roles         *runjson.Roles       `json:"roles"`
	Patches       *runjson.Patches     `json:"patches"`
	FixAgeSeconds int64                `json:"fix_age_seconds"`
	Maintenance   string               `json:"maintenance"`
	OpenItems     []runjson.Item       `json:"open_items,omitempty"`
	Images        []runjson.HostImages `json:"images,omitempty"`
	Others        []OtherCommand       `json:"others,omitempty"`
	Unread        []string             `json:"unread,omitempty"`
}

// OtherCommand is a kato command that somebody ran without alsbot, as kato's history records it.
type OtherCommand struct {
	When    string `json:"when"`
	Node    string `json:"node"`
	Command string `json:"command"`
	Status  string `json:"status"`
}

// SeriesFigures is one series of backups on a host.
type SeriesFigures struct {
	Host   string          `json:"host"`
	Name   string          `json:"name"`
	Backup *runjson.Backup `json:"backup"`
	Copies int             `json:"copies"`
}

// RunFigures is one run in the daily report's JSON.
type RunFigures struct {
	ID      string `json:"id"`
	Text    string `json:"text"`
	By      string `json:"by"`
	Cluster string `json:"cluster"`
	State   string `json:"state"`
	Why     string `json:"why,omitempty"`
}

// Figures returns the report in the form of its JSON.
func (d Report) Figures() Figures {
	f := Figures{
		From:    d.From,
		To:      d.To,
		Runs:    runFigures(d.Runs),
		Slots:   d.Slots,
		Waiting: runFigures(d.Waiting),
		Coming:  d.Coming,
		Audit:   d.Audit,
	}

	var lists []problem.List
	for _, c := range d.Clusters {
		f.Clusters = append(f.Clusters, c.figures(d.To))
		lists = append(lists, c.Health(d.now()).List)
	}
	f.Problems = problem.Entries(append(lists, d.OwnList)...) // The command `problems` uses the same order.
	return f
}

// figures returns the cluster's part of the daily report's JSON.
func (d Day) figures(now time.Time) ClusterFigures {
	f := ClusterFigures{
		Name:          d.Name,
		Backup:        runjson.BackupOf(d.Backup, now),
		Newest:        runjson.BackupOf(d.Newest, now),
		Roles:         runjson.RolesOf(d.Roles),
		Patches:       runjson.PatchesOf(d.Patches),
		FixAgeSeconds: int64(d.OldestFix().Age(now).Seconds()),
		Maintenance:   d.Maintenance,
		OpenItems:     runjson.ItemsOf(d.Items, now),
		Unread:        d.Unread,
	}

	if d.Images != nil {
		f.Images = runjson.HostImagesOf(d.Images.Hosts)
	}
	for _, action := range d.Others {
		f.Others = append(f.Others, OtherCommand{When: action.When, Node: action.Node, Command: action.Command, Status: action.Status})
	}
	for _, s := range d.Series {
		// The list has the backups of single hosts, such as each database, and not the export of the whole cluster.
		if !s.IsWhole() {
			f.Series = append(f.Series, SeriesFigures{Host: s.Host, Name: s.Name, Backup: runjson.BackupOf(s.Good, now), Copies: s.Copies()})
		}
	}
	return f
}

func runFigures(reported []report.Run) (figures []RunFigures) {
	for _, r := range reported {
		figures = append(figures, RunFigures{ID: r.ID, Text: r.Text, By: r.By, Cluster: r.Cluster, State: r.State, Why: r.Why})
	}
	return figures
}
