package grammar

import (
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
)

// This file helps people who name a file to restore.

const flagFile = "file"

// onlyPath returns the absolute path among some names if all other names only describe it, as "file" and "deleted" do.
// Otherwise it returns "".
func onlyPath(names []string) string {
	var candidates []string
	for _, name := range names {
		if !isAmong(name, "file folder directory dir deleted lost") {
			candidates = append(candidates, name)
		}
	}

	if len(candidates) != 1 || !strings.HasPrefix(candidates[0], "/") {
		return ""
	}
	return candidates[0]
}

// refusePartOfName refuses a restore that names no backup, and whose --file is only a part of a name, as in `restore --file invoice`.
// A form would only ask for the backup. It returns nil for any other request.
func (p *parser) refusePartOfName() error {
	typed := p.req.Flag(flagFile)
	if p.req.Operation != archives.RestoreSource || typed == "" || strings.HasPrefix(typed, "/") {
		return nil
	}
	return model.Refuse(model.OfferTo("find the file", archives.FindCommand(p.req.Cluster, typed)), "--file needs a whole path: %q", typed)
}

// adviseOnPath explains how to write a path for --file, if a restore has arguments too many that may belong to a path. For example,
// `--file /srv/my notes` leaves "notes" in extra. Otherwise the advice is empty. extra must not be empty.
func (p *parser) adviseOnPath(op model.Operation, extra []string) model.Advice {
	switch {
	case !takesFlag(op, flagFile):
		return model.Advice{}
	case p.req.Has(flagFile) && strings.HasPrefix(extra[0], "/"):
		return model.Advise("--file takes one path. Restore the files one by one, or name their folder.")
	case p.req.Has(flagFile):
		whole := p.req.Flag(flagFile) + " " + strings.Join(extra, " ")
		return model.Advise("Put a path with blanks in quotes: --file %s.", model.Quote(whole))
	case strings.HasPrefix(extra[0], "/"):
		return model.Advise("For one file or folder, write --file %s.", model.Quote(strings.Join(extra, " ")))
	}

	return model.Advice{}
}
