package view

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/jobs/reply"
)

// The form of a restore on plain hosts first asks what is to be restored, which is the mode. It then asks only for what that mode needs.

const blockMode = "way"

// These are the modes of a restore. The modes that replace nothing come first.
const (
	modeFile   = "file"
	modeTables = "tables"
	modeWhole  = "whole"
)

var restoreModes = []struct{ name, label, description string }{
	{modeFile, "One file or folder", "It is unpacked into a new directory. Nothing is replaced."},
	{modeTables, "Rows or tables of a database", "The backup is loaded beside the live database. Nothing is replaced."},
	{modeWhole, "A whole backup", "A database replaces the live one. Files do so only with --replace."},
}

// WithInputs returns a renderer for a form in which a person entered something. It keeps the chosen mode of a restore.
func (rd Renderer) WithInputs(values action.Inputs) Renderer {
	rd.restoreMode = values.First(blockMode)
	return rd
}

// isRestoreOfHosts reports whether op is alsbot's own restore on plain hosts, and not a procedure of the config with the same name.
func isRestoreOfHosts(op model.Operation) bool {
	return op.Name == archives.RestoreSource && op.Definition == ""
}

// modeOf returns what the form of `backups restore` is to restore: one file, tables or a whole backup. It returns "" until the person has
// chosen. If a typed command filled in the form, the mode follows from that command.
func (rd Renderer) modeOf(req model.Request) string {
	switch {
	case rd.restoreMode != "":
		return rd.restoreMode
	case len(req.Args)+len(req.Flags) == 0:
		return ""
	case req.Has(archives.FlagFile):
		return modeFile
	}
	return modeWhole
}

// modeBlock returns the radio buttons with which a person chooses what to restore: one file, tables of a database, or a whole backup.
// chosenMode is preselected.
func modeBlock(f reply.Form, chosenMode string) slack.Block {
	// The mode for tables isn't offered for a cluster without dumps of databases, unless it is chosen already.
	lacksDumps := f.Request.Cluster != "" && len(f.Named[archives.NamesDump]) == 0
	hidesTables := lacksDumps && chosenMode != modeTables

	radio := slack.NewRadioButtonsBlockElement("value")
	for _, mode := range restoreModes {
		if mode.name == modeTables && hidesTables {
			continue
		}

		option := slack.NewOptionBlockObject(mode.name, plainText(mode.label, maxButton), plainText(mode.description, maxButton))
		radio.Options = append(radio.Options, option)
		if mode.name == chosenMode {
			radio.InitialOption = option
		}
	}

	const optional = false
	return rebuildsForm(inputBlock(blockMode, askWhatComesBack, "", optional, radio))
}

// forMode adapts the form of `backups restore` to what the person wants to restore: one file, tables or a whole backup. It returns copies
// of the operation and of the form that contain only the inputs for that mode. A file comes from the latest backup by default.
func forMode(op model.Operation, f reply.Form, mode string) (model.Operation, reply.Form) {
	var flags []model.Flag
	for _, flag := range op.Flags {
		if !modeHasFlag(mode, flag.Name, f.Request) {
			continue
		}
		if mode == modeFile && flag.Name == archives.FlagFile {
			flag.Required = true
		}
		flags = append(flags, flag)
	}
	op.Flags = flags

	op.Params = slices.Clone(op.Params)
	switch mode {
	case modeFile:
		if len(f.Request.Args) == 0 {
			f.Request.Args = []string{model.Latest}
		}
	case modeTables: // The backup has to be a dump of a database.
		op.Params[0].Names = archives.NamesDump
		if !hasChoice(f.Named[archives.NamesDump], f.Request.Arg(0)) {
			f.Request.Args = nil
		}
	}

	return op, f
}

// modeHasFlag reports whether the form of `backups restore` has an input for a flag. mode says what the person wants to restore: a whole
// backup, tables of a database, or one file. req is what the form is filled in with.
func modeHasFlag(mode, flagName string, req model.Request) bool {
	switch mode {
	case modeWhole:
		return flagName != archives.FlagFile
	case modeTables:
		return false
	case modeFile:
		if flagName == archives.FlagBeside {
			return false
		}
		if flagName == archives.FlagFile || flagName == model.FlagNode || flagName == model.FlagBefore {
			return true
		}
	}

	return req.Has(flagName) // Any other flag keeps its input only if it is already set.
}
