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

const blockWay = "way"

// The ways of a restore. Those that replace nothing come first.
const (
	wayFile   = "file"
	wayTables = "tables"
	wayWhole  = "whole"
)

var ways = []struct{ name, label, does string }{
	{wayFile, "One file or folder", "It is unpacked into a new directory. Nothing is replaced."},
	{wayTables, "Rows or tables of a database", "The backup is loaded beside the live database. Nothing is replaced."},
	{wayWhole, "A whole backup", "A database replaces the live one. Files do so only with --replace."},
}

// WithInputs returns a renderer for a form in which a person has entered something.
func (rd Renderer) WithInputs(values action.Inputs) Renderer {
	rd.way = values.First(blockWay)
	return rd
}

func isRestoreOfHosts(op model.Operation) bool {
	return op.Name == archives.RestoreSource && op.Definition == ""
}

// wayOf returns the way of a form, which is "" until the person has chosen. A form that a command has filled in follows that command.
func (rd Renderer) wayOf(req model.Request) string {
	switch {
	case rd.way != "":
		return rd.way
	case len(req.Args)+len(req.Flags) == 0:
		return ""
	case req.Has(archives.FlagFile):
		return wayFile
	}
	return wayWhole
}

func wayBlock(f reply.Form, way string) slack.Block {
	e := slack.NewRadioButtonsBlockElement("value")
	for _, w := range ways {
		option := slack.NewOptionBlockObject(w.name, plainText(w.label, maxButton), plainText(w.does, maxButton))
		if w.name == way {
			e.InitialOption = option
		}
		if w.name == way || w.name != wayTables || f.Request.Cluster == "" || len(f.Named[archives.NamesDump]) > 0 {
			e.Options = append(e.Options, option)
		}
	}
	return rebuildsForm(inputBlock(blockWay, askWhatComesBack, "", false, e))
}

// forWay returns a restore and its form with only the inputs of one way.
func forWay(op model.Operation, f reply.Form, way string) (model.Operation, reply.Form) {
	op.Flags = slices.DeleteFunc(slices.Clone(op.Flags), func(flag model.Flag) bool {
		if way == wayWhole {
			return flag.Name == archives.FlagFile
		}
		return !f.Request.Has(flag.Name) && (way != wayFile || flag.Name != archives.FlagFile && flag.Name != model.FlagNode)
	})
	op.Params = slices.Clone(op.Params)
	switch way {
	case wayFile:
		op.Flags = slices.DeleteFunc(op.Flags, func(flag model.Flag) bool { return flag.Name == archives.FlagBeside })
		op.Flags[slices.IndexFunc(op.Flags, func(flag model.Flag) bool { return flag.Name == archives.FlagFile })].Required = true
		if len(f.Request.Args) == 0 {
			f.Request.Args = []string{model.Latest}
		}
	case wayTables:
		op.Flags = nil
		op.Params[0].Names = archives.NamesDump
		if !slices.ContainsFunc(f.Named[archives.NamesDump], func(ch reply.Choice) bool { return ch.Value == f.Request.Arg(0) }) {
			f.Request.Args = nil
		}
	}
	return op, f
}
