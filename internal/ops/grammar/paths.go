package grammar

import (
	"slices"
	"strings"

	"alsbot/internal/model"
)

// This file helps people who name a file to restore.

const flagFile = "file"

// onlyPath returns the path among some names if the others only describe it, and otherwise "".
func onlyPath(names []string) string {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return isAmong(name, "file folder directory dir deleted lost") })
	if len(names) != 1 || !strings.HasPrefix(names[0], "/") {
		return ""
	}
	return names[0]
}

// adviseOnPath says how to write the words that a restore has too many, if they may belong to a path.
func (p *parser) adviseOnPath(op model.Operation, extra []string) model.Advice {
	switch {
	case !slices.ContainsFunc(op.Flags, func(f model.Flag) bool { return f.Name == flagFile }):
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
