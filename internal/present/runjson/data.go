package runjson

import (
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/runs"
)

// This file contains the figures of a verdict, and converts them from the stored types.

// Data contains what a run read.
type Data struct {
	Roles       *Roles   `json:"role_count,omitempty"`
	Patches     *Patches `json:"patch_count,omitempty"`
	OS          *OS      `json:"os,omitempty"`
	Images      *Images  `json:"images,omitempty"`
	CVE         *CVE     `json:"cve,omitempty"`
	Maintenance string   `json:"maintenance,omitempty"`
	Version     string   `json:"version,omitempty"`
	OpenItems   []Item   `json:"open_items,omitempty"`
	Search      *Search  `json:"search,omitempty"`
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

// OS contains the updates of each node.
type OS struct {
	Nodes []Node `json:"nodes"`
}

// Node contains the updates of one node.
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

// CVE contains the state of one CVE's fix on each node.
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

// dataOf converts the data of a verdict to its JSON form. Ages are counted up to now.
func dataOf(stored model.Data, now time.Time) Data {
	data := Data{
		Roles:       RolesOf(stored.Roles),
		Patches:     PatchesOf(stored.Patches),
		Images:      imagesOf(stored.Images),
		Maintenance: stored.Maintenance,
		Version:     stored.Version,
		OpenItems:   ItemsOf(stored.OpenItems, now),
		Search:      searchOf(stored.Search),
	}

	if stored.CVE != nil {
		data.CVE = &CVE{ID: stored.CVE.ID, Nodes: stored.CVE.Nodes, Counts: stored.CVE.Counts}
	}
	if stored.OS != nil {
		data.OS = &OS{}
		for _, node := range stored.OS.Nodes {
			data.OS.Nodes = append(data.OS.Nodes, nodeOf(node))
		}
	}
	return data
}

// nodeOf converts the updates of one node to their JSON form.
func nodeOf(n model.OSNode) Node {
	return Node{
		Node:            n.Node,
		Release:         n.Release,
		Unknown:         n.Unknown,
		Unsupported:     n.Unsupported,
		Security:        n.Security,
		SuspectSecurity: n.SuspectSecurity,
		HeldSecurity:    n.HeldSecurity,
		Other:           n.Other,
		Names:           n.Names,
		Reboot:          string(n.Reboot),
		OldCode:         n.OldCode,
		ListsAgeSeconds: int64(n.ListsAge.Seconds()),
	}
}

// RolesOf converts a count of roles to its JSON form. It returns nil for nil.
func RolesOf(count *model.RoleCount) *Roles {
	if count == nil {
		return nil
	}
	return &Roles{Down: count.Down, Text: count.Text}
}

// PatchesOf converts a count of patches to its JSON form. It returns nil for nil.
func PatchesOf(count *model.PatchCount) *Patches {
	if count == nil {
		return nil
	}
	return &Patches{Waiting: count.Waiting, Urgent: count.Urgent, Names: count.Names}
}

// ItemsOf converts open items to their JSON form. An open item is something that a machine still needs, such as a reboot.
// Their ages are counted up to now.
func ItemsOf(items []machine.ShownItem, now time.Time) (converted []Item) {
	for _, item := range items {
		converted = append(converted, Item{
			Node:       item.Node,
			Kind:       string(item.Kind),
			Subjects:   item.Subjects,
			Since:      item.Since,
			AgeSeconds: Seconds(now, item.Since),
			Run:        item.Run,
			Next:       item.Next,
			AtWork:     item.AtWork,
		})
	}
	return converted
}

// BackupOf converts a backup to its JSON form, with its age counted up to now. It returns nil for nil.
func BackupOf(archive *backups.Archive, now time.Time) *Backup {
	if archive == nil {
		return nil
	}
	return &Backup{
		ID:         archive.Run,
		Node:       archive.Node,
		Name:       archive.File,
		Path:       archive.Path,
		Size:       archives.DataSize(*archive),
		SHA256:     archive.SHA256,
		Verdict:    archive.VerdictWord(),
		At:         archive.At,
		AgeSeconds: Seconds(now, archive.At),
	}
}

// backupsOf returns the backups that a run took, in their JSON form.
func backupsOf(r runs.Run, now time.Time) (taken []Backup) {
	for _, archive := range runs.BackupsMadeBy(&r) {
		taken = append(taken, *BackupOf(&archive, now))
	}
	return taken
}
