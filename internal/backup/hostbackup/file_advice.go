package hostbackup

import (
	"path"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/shell"
)

// This file writes the commands that get one file back.

// offerSearch offers to look for a path in all backups of the host that has made a backup.
func offerSearch(c model.Cluster, a backups.Archive, file string) model.Advice {
	if a.Cluster != c.Name || archives.HasLeft(c, a) {
		return model.Advise("To unpack only one path, use --file with an ID from %s.", model.Typed("backups --all @"+a.Cluster)).
			NeedingOtherWords()
	}

	r := model.Request{Operation: archives.RestoreSource, Args: []string{model.Latest}}
	if len(c.Nodes) > 1 {
		r.Flags = map[string][]string{model.FlagNode: {a.Node}}
	}

	next := model.Offer("To get it from the newest backup that has it, type %s.", commandWith(r, c, flagFile, file))
	next.Buttons = &model.Buttons{Labels: []string{"Search the backups"}}
	return next.NeedingOtherWords()
}

// OnlyFile returns the request that unpacks only the path of a restore's --of, on the backup's own host. It fails for other requests.
func OnlyFile(r model.Request) (model.Request, bool) {
	only := r.Plain()
	only.Flags = map[string][]string{flagFile: {r.Flag(archives.FlagOf)}}
	if r.Arg(0) == model.Latest && r.Has(model.FlagNode) {
		only.Flags[model.FlagNode] = r.Flags[model.FlagNode]
	}
	return only, r.Operation == archives.RestoreSource && path.IsAbs(r.Flag(archives.FlagOf)) && !r.Has(flagFile)
}

// putInPlace returns the command that copies an unpacked file to its live place, from what file_keep.sh has printed. No such command
// loses live data, even if it is pasted twice.
func putInPlace(host, into string, seen map[string]string) model.Advice {
	from, to := shell.Names(fromHex(seen["from"])), shell.Names(fromHex(seen["to"]))
	aside := shell.Names(into + "/replaced")
	lead, command := "To put it in place", "sudo cp -anT "+from+" "+to
	const keeps = " That keeps the live version as `replaced` in the new directory."
	after := ""

	switch unpacked, live := seen["fromtype"], seen["totype"]; {
	case seen["linked"] != "": // Whoever has made the link would choose where root writes.
		return model.Advise("A folder above the live file has become a link. Check where that leads, and copy %s by hand.", "`"+from+"`")
	case seen["orphan"] != "":
		command = "sudo install -d " + shell.Names(path.Dir(fromHex(seen["to"]))) + " && " + command
	case seen["sqlite"] != "" && unpacked == "f": // The live journal would corrupt the restored database.
		lead = "Stop the program that uses this SQLite database. " + lead
		command = "for e in '' -wal -shm -journal; do sudo test ! -e " + to + "$e || " +
			"sudo mv -T --backup=t " + to + "$e " + aside + "$e; done; " + command
		if live != "" {
			after = keeps
		}
	case live == "":
	case seen["sqlite"] != "": // A live database would stay, and a live journal would corrupt the restored one.
		lead = "The folder has a SQLite database, so stop its program. " + lead
		command = "sudo mv -T --backup=t " + to + " " + aside + " && " + command
		after = " That keeps the live folder, with any newer files, as `replaced` in the new directory."
	case unpacked == "d" && live == "d":
		lead = "To add the files that the live folder lacks"
		after = " To overwrite its other files too, write -aT in the place of -anT."
	case unpacked == "d" || live == "d":
		command, after = "sudo mv -T --backup=t "+to+" "+aside+" && "+command, keeps
	default: // The live file isn't moved away first, because sudo itself may need it.
		lead = "To replace the live file"
		command, after = "sudo cp -aT --backup=t "+to+" "+aside+" && sudo cp -aT --remove-destination "+from+" "+to, keeps
	}

	return model.Advise("%s, run this on %s: %s.%s When you are done, run %s.", lead, host, model.Typed(command), after,
		model.Typed("sudo rm -r "+shell.Names(into)))
}
