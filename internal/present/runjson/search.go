package runjson

import (
	"encoding/hex"
	"time"
	"unicode/utf8"

	"alsbot/internal/model"
)

// Search is the answer to `backups find`.
type Search struct {
	Files       []FoundFile `json:"files"`
	HasMore     bool        `json:"more,omitempty"`
	Searched    int         `json:"searched"`
	NotSearched []Skipped   `json:"not_searched,omitempty"`
}

// FoundFile is a file or a folder whose name matches.
type FoundFile struct {
	Node     string        `json:"node"`
	Path     string        `json:"path"`
	PathHex  string        `json:"path_hex,omitempty"`
	IsFolder bool          `json:"folder,omitempty"`
	IsGone   bool          `json:"gone,omitempty"`
	Versions []FileVersion `json:"versions"`
}

// FileVersion is one version of a file.
type FileVersion struct {
	Size         *int64    `json:"size,omitempty"`
	Modified     time.Time `json:"modified,omitzero"`
	Backups      []string  `json:"backups"`
	First        time.Time `json:"first"`
	Last         time.Time `json:"last"`
	IsLive       bool      `json:"live,omitempty"`
	Restore      string    `json:"restore"`
	RestoresMore bool      `json:"restores_more,omitempty"`
}

// Skipped counts the backups that weren't searched for one reason.
type Skipped struct {
	Node  string `json:"node,omitempty"`
	Count int    `json:"count"`
	Why   string `json:"why"`
}

// searchOf converts the answer to `backups find` to its JSON form. It returns nil for nil.
func searchOf(stored *model.FileSearch) *Search {
	if stored == nil {
		return nil
	}

	search := &Search{HasMore: stored.HasMore, Searched: stored.Searched}
	for _, file := range stored.Files {
		search.Files = append(search.Files, foundFileOf(file))
	}
	for _, skipped := range stored.NotSearched {
		search.NotSearched = append(search.NotSearched, Skipped{Node: skipped.Node, Count: skipped.Count, Why: skipped.Why})
	}
	return search
}

func foundFileOf(stored model.FoundFile) FoundFile {
	file := FoundFile{Node: stored.Node, Path: string([]rune(string(stored.Path))), IsFolder: stored.IsFolder, IsGone: stored.IsGone}
	if !utf8.Valid(stored.Path) { // Path has U+FFFD in the place of each invalid byte.
		file.PathHex = hex.EncodeToString(stored.Path)
	}

	for _, v := range stored.Versions {
		file.Versions = append(file.Versions, FileVersion{Size: v.Size, Modified: v.Modified, Backups: v.Backups, First: v.First,
			Last: v.Last, IsLive: v.IsLive, Restore: string(v.Restore), RestoresMore: v.RestoresMore})
	}
	return file
}
