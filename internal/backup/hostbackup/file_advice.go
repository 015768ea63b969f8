package hostbackup

import (
	"cmp"
	"path"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/shell"
)

// This file writes the commands that get one file back.

// offerSearch offers the command that searches all backups of a backup's host for a file.
// If that host isn't in this cluster's config, it advises a restore by ID instead.
func offerSearch(c model.Cluster, a backups.Archive, file string) model.Advice {
	if a.Cluster != c.Name || archives.HasLeft(c, a) {
		return model.Advise("To unpack only one path, use --file with an ID from %s.", model.Typed("backups --all @"+a.Cluster)).
			NeedingOtherWords()
	}

	r := model.Request{Operation: archives.RestoreSource, Args: []string{model.Latest}}
	if len(c.Nodes) > 1 {
		r.Flags = map[string][]string{model.FlagNode: {a.Node}}
	}

	next := model.OfferTo("get it from the newest backup that has it", withExtraFlag(r, c, flagFile, file))
	next.Buttons = &model.Buttons{Labels: []string{"Search the backups"}}
	return next.NeedingOtherWords()
}

// offerFind offers `backups find` for a text, after a restore whose --file names no file. purpose completes "To …, type".
func offerFind(r model.Request, purpose, text string) model.Advice {
	return model.OfferTo(purpose, archives.FindCommand(r.Cluster, text)).NeedingOtherWords()
}

// beginningOfName returns the part of a mistyped path that is most likely right: the first letters of the file's name.
func beginningOfName(file string) string {
	const length = 4
	name := path.Base(file)
	stem := []rune(cmp.Or(strings.TrimSuffix(name, path.Ext(name)), name))
	return string(stem[:min(len(stem), length)])
}

// OnlyFile returns a variant of a restore request, which unpacks only the path of --of, on the backup's own host.
// It reports false unless r is a restore whose --of is a path, and that has no --file yet.
func OnlyFile(r model.Request) (model.Request, bool) {
	onlyFile := r.Plain()
	onlyFile.Flags = map[string][]string{flagFile: {r.Flag(archives.FlagOf)}}
	if r.Arg(0) == model.Latest && r.Has(model.FlagNode) {
		onlyFile.Flags[model.FlagNode] = r.Flags[model.FlagNode]
	}

	restoresPath := r.Operation == archives.RestoreSource && path.IsAbs(r.Flag(archives.FlagOf))
	return onlyFile, restoresPath && !r.Has(flagFile)
}

// putInPlace advises the shell command that copies an unpacked file or folder to its live path. No such command loses live data, even if
// it is pasted twice. into is the new directory, and seen contains the keys and values that file_keep.sh printed.
func putInPlace(host, into string, seen map[string]string) model.Advice {
	from, to := shell.Names(fromHex(seen["from"])), shell.Names(fromHex(seen["to"]))
	aside := shell.Names(into + "/replaced")
	lead, command := "To put it in place", "sudo cp -anT "+from+" "+to
	const keeps = " That keeps the live version in the new directory, under the name `replaced`."
	after := ""

	// A type is "d" for a folder, "f" for a file, and "" if the path doesn't exist.
	switch unpackedType, liveType := seen["fromtype"], seen["totype"]; {
	case seen["linked"] != "": // Whoever made the link would choose where root writes.
		return model.Advise("A folder above the live file has become a link. Check where that leads, and copy %s by hand.", "`"+from+"`")
	case seen["orphan"] != "": // The folder above the live path is gone.
		command = "sudo install -d " + shell.Names(path.Dir(fromHex(seen["to"]))) + " && " + command
	case seen["sqlite"] != "" && unpackedType == "f": // The live journal would corrupt the restored database.
		lead = "Stop the program that uses this SQLite database. " + lead
		command = "for e in '' -wal -shm -journal; do sudo test ! -e " + to + "$e || " +
			"sudo mv -T --backup=t " + to + "$e " + aside + "$e; done; " + command
		if liveType != "" {
			after = keeps
		}
	case liveType == "": // Nothing is in the way, so the plain copy is enough.
	case seen["sqlite"] != "": // A live database would stay, and a live journal would corrupt the restored one.
		lead = "The folder has a SQLite database, so stop its program. " + lead
		command = "sudo mv -T --backup=t " + to + " " + aside + " && " + command
		after = " That keeps the live folder, with any newer files, as `replaced` in the new directory."
	case unpackedType == "d" && liveType == "d":
		lead = "To add the files that the live folder lacks"
		after = " To overwrite its other files too, write -aT in the place of -anT."
	case unpackedType == "d" || liveType == "d":
		command, after = "sudo mv -T --backup=t "+to+" "+aside+" && "+command, keeps
	default: // The live file isn't moved away first, because sudo itself may need it.
		lead = "To replace the live file"
		command, after = "sudo cp -aT --backup=t "+to+" "+aside+" && sudo cp -aT --remove-destination "+from+" "+to, keeps
	}

	return model.Advise("%s, run this on %s: %s.%s To remove the new directory afterwards, run %s.", lead, host, model.Typed(command), after,
		model.Typed("sudo rm -r "+shell.Names(into)))
}
