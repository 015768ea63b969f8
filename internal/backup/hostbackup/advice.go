package hostbackup

import (
	"maps"
	"path"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
)

// This file writes the commands that people are advised to type.

// withExtraFlag returns a request's command with one more flag. It drops --of, and the flags that are listed in without.
func withExtraFlag(r model.Request, c model.Cluster, flag, value string, without ...string) model.Typed {
	flags := map[string][]string{}
	maps.Copy(flags, r.Plain().Flags)
	for _, name := range append(without, archives.FlagOf) {
		delete(flags, name)
	}

	flags[flag] = []string{value}
	return model.Typed(model.Request{Operation: r.Operation, Args: r.Args, Flags: flags, Cluster: c.Name}.Command())
}

// withFlag returns a request's command with one more flag. The value of a switch is "".
func withFlag(r model.Request, flag, value string) model.Typed {
	return model.Typed(copyWithFlag(r, flag, value).Command())
}

// copyWithFlag returns a copy of a request in which a flag has a value.
func copyWithFlag(r model.Request, flag, value string) model.Request {
	flags := map[string][]string{}
	maps.Copy(flags, r.Flags)
	flags[flag] = []string{value}
	r.Flags = flags
	return r
}

// undoCommand returns the command that puts back what a request's run replaced.
func undoCommand(r model.Request, c model.Cluster) model.Typed {
	return withExtraFlag(r, c, flagUndo, c.Run, flagPartial)
}

// Beside returns a variant of a restore request, which loads the backup beside the live database on the backup's own host.
// It reports false if r is no restore that would replace a database.
func Beside(r model.Request) (model.Request, bool) {
	beside := r.Plain()
	beside.Flags = map[string][]string{flagBeside: {""}}
	maps.Copy(beside.Flags, r.Plain().Flags)
	if r.Arg(0) != model.Latest { // With `latest`, --node has to stay, because it also chooses the backup.
		delete(beside.Flags, model.FlagNode)
	}

	isOfFiles := path.IsAbs(r.Flag(archives.FlagOf)) || r.Has(flagFile) || r.Has(flagMissing) || r.Has(flagReplace)
	isPlainRestore := r.Operation == archives.RestoreSource && !r.Has(flagUndo) && !r.Has(flagBeside)
	return beside, isPlainRestore && !isOfFiles
}

// OfferCopy advises how to restore a request's backup on another host. The advice is empty unless the backup has a good copy.
// The advised command names the backup's ID, because `latest` with another host means that host's own backup.
func OfferCopy(r model.Request, c model.Cluster) model.Advice {
	if searchesAll(r) {
		if candidates, _, err := backupsToSearch(r, c); err == nil {
			r.Args = []string{candidates[0].Run}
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
