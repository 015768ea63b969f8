package view

import (
	"slices"

	"github.com/slack-go/slack"

	"alsbot/bot/action"
	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/jobs/reply"
)

// The form of a restore on plain hosts first asks what is to come back, and then only for what that way needs.

const blockMode = "way"

// The ways of a restore. Those that replace nothing come first.
const (
	modeFile   = "file"
	modeTables = "tables"
	modeWhole  = "whole"
)

var restoreModes = []struct{ name, label, does string }{
	{modeFile, "One file or folder", "It is unpacked into a new directory. Nothing is replaced."},
	{modeTables, "Rows or tables of a database", "The backup is loaded beside the live database. Nothing is replaced."},
	{modeWhole, "A whole backup", "A database replaces the live one. Files do so only with --replace."},
}

// WithInputs returns a renderer for a form in which a person has entered something.
func (rd Renderer) WithInputs(values action.Inputs) Renderer {
	rd.restoreMode = values.First(blockMode)
	return rd
}

func isRestoreOfHosts(op model.Operation) bool {
	return op.Name == archives.RestoreSource && op.Definition == ""
}

// modeOf returns the way of a form, which is "" until the person has chosen. A form that a command has filled in follows that command.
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

func modeBlock(f reply.Form, way string) slack.Block {
	e := slack.NewRadioButtonsBlockElement("value")
	for _, w := range restoreModes {
		option := slack.NewOptionBlockObject(w.name, plainText(w.label, maxButton), plainText(w.does, maxButton))
		if w.name == way {
			e.InitialOption = option
		}
		if w.name == way || w.name != modeTables || f.Request.Cluster == "" || len(f.Named[archives.NamesDump]) > 0 {
			e.Options = append(e.Options, option)
		}
	}

	return rebuildsForm(inputBlock(blockMode, askWhatComesBack, "", false, e))
}

// forMode returns a restore and its form with only the inputs of one way.
func forMode(op model.Operation, f reply.Form, way string) (model.Operation, reply.Form) {
	op.Flags = slices.DeleteFunc(slices.Clone(op.Flags), func(flag model.Flag) bool {
		if way == modeWhole {
			return flag.Name == archives.FlagFile
		}
		return !f.Request.Has(flag.Name) && (way != modeFile || flag.Name != archives.FlagFile && flag.Name != model.FlagNode)
	})

	op.Params = slices.Clone(op.Params)
	switch way {
	case modeFile:
		op.Flags = slices.DeleteFunc(op.Flags, func(flag model.Flag) bool { return flag.Name == archives.FlagBeside })
		op.Flags[slices.IndexFunc(op.Flags, func(flag model.Flag) bool { return flag.Name == archives.FlagFile })].Required = true
		if len(f.Request.Args) == 0 {
			f.Request.Args = []string{model.Latest}
		}
	case modeTables:
		op.Flags = nil
		op.Params[0].Names = archives.NamesDump
		if !slices.ContainsFunc(f.Named[archives.NamesDump], func(ch reply.Choice) bool { return ch.Value == f.Request.Arg(0) }) {
			f.Request.Args = nil
		}
	}

	return op, f
}
