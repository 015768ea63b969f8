package runjson

import (
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
)

// This file has the figures of a verdict.

// Data has what a run has read.
type Data struct {
	Roles       *Roles   `json:"role_count,omitempty"`
	Patches     *Patches `json:"patch_count,omitempty"`
	OS          *OS      `json:"os,omitempty"`
	CVE         *CVE     `json:"cve,omitempty"`
	Maintenance string   `json:"maintenance,omitempty"`
	Version     string   `json:"version,omitempty"`
	OpenItems   []Item   `json:"open_items,omitempty"`
}

// Roles counts the roles or hosts that are down.
type Roles struct {
	Down int    `json:"down"`
	Text string `json:"text"`
}

// Patches counts the patches of ALS that wait.
type Patches struct {
	Waiting int      `json:"waiting"`
	Urgent  int      `json:"urgent"`
	Names   []string `json:"names,omitempty"`
}

// OS has the updates of each node.
type OS struct {
	Nodes []Node `json:"nodes"`
}

// Node has the updates of one node.
type Node struct {
	Node            string   `json:"node"`
	Release         string   `json:"release,omitempty"`
	Unknown         string   `json:"unknown,omitempty"`
	Unsupported     bool     `json:"unsupported,omitempty"`
	Security        int      `json:"security"`
	SuspectSecurity int      `json:"suspect_security,omitempty"`
	HeldSecurity    int      `json:"held_security,omitempty"`
	Other           int      `json:"other"`
	Names           []string `json:"names,omitempty"`
	Reboot          string   `json:"reboot"`
	OldCode         []string `json:"old_code,omitempty"`
	ListsAgeSeconds int64    `json:"lists_age_seconds"`
}

// CVE says how far the fix of one CVE has come.
type CVE struct {
	ID     string                      `json:"id"`
	Nodes  map[model.FixState][]string `json:"nodes,omitempty"`
	Counts map[model.FixState]int      `json:"counts"`
}

// Item is an open item.
type Item struct {
	Node       string    `json:"node"`
	Kind       string    `json:"kind"`
	Subjects   []string  `json:"subjects,omitempty"`
	Since      time.Time `json:"since"`
	AgeSeconds int64     `json:"age_seconds"`
	Run        string    `json:"run,omitempty"`
	Next       string    `json:"next,omitempty"`
	AtWork     bool      `json:"at_work,omitempty"`
}

// Backup is one backup.
type Backup struct {
	ID         string    `json:"run"`
	Node       string    `json:"node"`
	Name       string    `json:"name,omitempty"`
	Path       string    `json:"path"`
	Size       int64     `json:"size"`
	SHA256     string    `json:"sha256"`
	Verdict    string    `json:"verdict"`
	At         time.Time `json:"at"`
	AgeSeconds int64     `json:"age_seconds"`
}

func dataOf(d model.Data, now time.Time) Data {
	out := Data{Roles: RolesOf(d.Roles), Patches: PatchesOf(d.Patches), Maintenance: d.Maintenance, Version: d.Version,
		OpenItems: ItemsOf(d.OpenItems, now)}
	if d.CVE != nil {
		out.CVE = &CVE{ID: d.CVE.ID, Nodes: d.CVE.Nodes, Counts: d.CVE.Counts}
	}
	if d.OS == nil {
		return out
	}

	out.OS = &OS{}
	for _, n := range d.OS.Nodes {
		out.OS.Nodes = append(out.OS.Nodes, Node{Node: n.Node, Release: n.Release, Unknown: n.Unknown, Unsupported: n.Unsupported,
			Security: n.Security, SuspectSecurity: n.SuspectSecurity, HeldSecurity: n.HeldSecurity, Other: n.Other, Names: n.Names,
			Reboot: string(n.Reboot), OldCode: n.OldCode, ListsAgeSeconds: int64(n.ListsAge.Seconds())})
	}
	return out
}

// RolesOf returns a count of roles, or nil.
func RolesOf(count *model.RoleCount) *Roles {
	if count == nil {
		return nil
	}
	return &Roles{Down: count.Down, Text: count.Text}
}

// PatchesOf returns a count of patches, or nil.
func PatchesOf(count *model.PatchCount) *Patches {
	if count == nil {
		return nil
	}
	return &Patches{Waiting: count.Waiting, Urgent: count.Urgent, Names: count.Names}
}

// ItemsOf returns some open items.
func ItemsOf(items []machine.ShownItem, now time.Time) (all []Item) {
	for _, item := range items {
		all = append(all, Item{Node: item.Node, Kind: string(item.Kind), Subjects: item.Subjects, Since: item.Since,
			AgeSeconds: Seconds(now, item.Since), Run: item.Run, Next: item.Next, AtWork: item.AtWork})
	}
	return all
}

// BackupOf returns a backup, or nil.
func BackupOf(a *backups.Archive, now time.Time) *Backup {
	if a == nil {
		return nil
	}
	return &Backup{ID: a.Run, Node: a.Node, Name: a.File, Path: a.Path, Size: archives.DataSize(*a), SHA256: a.SHA256,
		Verdict: a.VerdictWord(), At: a.At, AgeSeconds: Seconds(now, a.At)}
}

// backupsOf returns the backups that a run has taken.
func backupsOf(r runs.Run, now time.Time) (all []Backup) {
	for _, a := range runs.BackupsMadeBy(&r) {
		all = append(all, *BackupOf(&a, now))
	}
	return all
}
