package hostbackup

import (
	"maps"
	"path"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
)

// This file writes the commands that people are advised to type.

// commandWith returns a request's command with one more flag, and without some others.
func commandWith(r model.Request, c model.Cluster, flag, value string, without ...string) model.Typed {
	flags := map[string][]string{}
	maps.Copy(flags, r.Plain().Flags)
	for _, name := range append(without, archives.FlagOf) {
		delete(flags, name)
	}
	flags[flag] = []string{value}
	return model.Typed(model.Request{Operation: r.Operation, Args: r.Args, Flags: flags, Cluster: c.Name}.Command())
}

// undoCommand returns the command that puts back what a request's run has replaced.
func undoCommand(r model.Request, c model.Cluster) model.Typed {
	return commandWith(r, c, flagUndo, c.Run, flagPartial)
}

// Beside returns the request that loads a restore's backup beside the live database on its own host. It fails for other requests.
func Beside(r model.Request) (model.Request, bool) {
	beside := r.Plain()
	beside.Flags = map[string][]string{flagBeside: {""}}
	maps.Copy(beside.Flags, r.Plain().Flags)
	if r.Arg(0) != model.Latest { // With `latest`, the host also chooses the backup.
		delete(beside.Flags, model.FlagNode)
	}
	isOfFiles := path.IsAbs(r.Flag(archives.FlagOf)) || r.Has(flagFile) || r.Has(flagMissing) || r.Has(flagReplace)
	return beside, r.Operation == archives.RestoreSource && !r.Has(flagUndo) && !r.Has(flagBeside) && !isOfFiles
}

// OfferCopy says how a restore's backup gets onto another host, if it has a copy. It names the ID, because `latest` with another
// host means that host's own backup.
func OfferCopy(r model.Request, c model.Cluster) model.Advice {
	if searchesAll(r) {
		if all, _, err := toSearch(r, c); err == nil {
			r.Args = []string{all[0].Run}
		}
	}

	a, err := archives.Recorded(c, r.Arg(0))
	if err != nil || len(a.GoodCopies()) == 0 || r.Has(flagUndo) {
		return model.Advice{}
	}

	command := r.Operation + " " + a.Run
	if r.Has(flagFile) {
		command += " --file " + model.Quote(r.Flag(flagFile))
	}
	return model.Advise("To restore the copy elsewhere, type %s.", c.Command(command, "--node HOST"))
}
