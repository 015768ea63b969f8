package recovery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"path"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/config"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/runs"
)

// This file adopts the copies that have no record, such as the copies that alsbot 1.3.0 wrote. It reads each in full, for its SHA-256.

// bareCopy is a copy without a record, with what its name and its contents show.
type bareCopy struct {
	*file
	parsed   parsedName
	copy     backups.Copy
	archive  backups.Archive
	contents contents
}

// adoptBare adds copies to the register of known backups, although no record beside them describes them. It matches each copy with
// a known backup, or else guesses from the copy's name and contents which backup it is.
func (r *recovery) adoptBare(ctx context.Context, reg *register, files []*file) {
	// The copies of known backups go first, because their hosts are known. A host makes one file of a database in each run, so it can't
	// also be the origin of another copy of that database with the same time. orphans collects the copies that match no backup.
	var orphans []*bareCopy
	made := map[madeKey]bool{}
	for _, b := range r.readBareCopies(ctx, files) {
		if b.archive.SHA256 == "" { // The copy couldn't be read.
			continue
		}

		e := b.entryIn(reg)
		if e == nil {
			orphans = append(orphans, b)
			continue
		}

		// This backup was just guessed from its file on the node. Only the copy's name shows its time, and whether it is suspect.
		if e.isGuessed && e.isNew {
			e.Begun, e.Verdict = b.parsed.at, b.archive.Verdict
		}
		made[madeKey{e.Node, e.File, b.parsed.at}] = true
		r.addCopy(reg, e, b.archive, b.copy)
	}

	completeServers(orphans)
	for _, b := range orphans {
		e := b.entryIn(reg) // Another location may have contained the same backup.
		if e == nil {
			e = reg.add(b.guess(made), b.location.Where)
			e.isGuessed = true
		}
		r.addCopy(reg, e, b.archive, b.copy)
	}
}

// readBareCopies reads in full the copies that no record describes, to learn their SHA-256 and contents. It skips receipts, the small
// files that stand for a snapshot in restic. A copy that can't be read is reported, and is returned without a SHA-256.
func (r *recovery) readBareCopies(ctx context.Context, files []*file) []*bareCopy {
	var bareCopies []*bareCopy
	for _, f := range files {
		plainName := strings.TrimSuffix(f.name, backups.SealedSuffix)
		if strings.HasSuffix(plainName, source.ReceiptEnding) {
			r.noteReceipt(f.place())
			continue
		}
		parsed, _ := parseCopyName(r.Config, f.name) // classifyFiles already found the cluster by this name.
		bareCopies = append(bareCopies, &bareCopy{file: f, parsed: parsed})
	}

	forEachParallel(ctx, r, "reading the copies that have no record", bareCopies, func(b *bareCopy) {
		switch err := b.read(ctx); {
		case errors.Is(err, copies.ErrNoKey):
			r.note(lockedCopy, "%s", b.place())
		case errors.Is(err, copies.ErrDamaged):
			r.note(unknownFile, "%s: %v", b.place(), err)
		case err != nil:
			r.note(unreadableFile, "%s: %v", b.place(), err)
		}
	})
	return bareCopies
}

// noteReceipt notes that the receipt of a restic snapshot can't be adopted, because it has no record.
func (r *recovery) noteReceipt(place string) {
	r.note(unknownFile, "%s is a receipt without its record, so only restic can restore that snapshot", place)
}

// madeKey identifies one file that a host made in one backup run.
type madeKey struct {
	host, series string
	at           time.Time
}

// entryIn returns the backup in the register that this is a copy of, or nil. The export of an ALS cluster is also found by its SHA-256,
// because its usual name contains no ID.
func (b *bareCopy) entryIn(reg *register) *entry {
	if e := reg.byID[b.archive.Run]; e != nil {
		return e
	}
	if !b.parsed.isExport {
		return nil
	}
	return reg.exports[exportKey{b.archive.Cluster, b.archive.SHA256}]
}

// read reads the whole copy of a backup, decrypted if necessary. It describes the stored file in b.copy, the decrypted backup in
// b.archive, and in b.contents what the backup contains, such as which database.
func (b *bareCopy) read(ctx context.Context) error {
	f, err := b.location.Open(ctx, b.name, 0)
	if err != nil {
		return err
	}
	defer f.Close()

	storedHash, plainHash := sha256.New(), sha256.New()
	content := io.TeeReader(copies.WithContext(ctx, f), storedHash)
	isEncrypted := offsite.IsEncrypted(b.name)
	if isEncrypted {
		key := b.cluster.Backup.AgeIdentity.Reveal()
		if key == "" {
			return copies.ErrNoKey
		}
		if content, err = copies.Decrypt(content, key); err != nil {
			return err
		}
	}

	content = io.TeeReader(content, plainHash)
	head, err := io.ReadAll(io.LimitReader(content, headSize))
	if err != nil {
		return err
	}

	rest, err := io.Copy(io.Discard, content)
	if err != nil {
		return err
	}

	size := int64(len(head)) + rest
	if size == 0 {
		return copies.ErrDamaged
	}

	b.copy = backups.Copy{Place: b.place(), Size: b.size, SHA256: hex.EncodeToString(storedHash.Sum(nil)), Encrypted: isEncrypted}
	b.archive = b.parsed.applyTo(backups.Archive{Size: size, SHA256: hex.EncodeToString(plainHash.Sum(nil)), Scheduled: true})
	// The usual name of an ALS export contains no ID, so the ID is derived from its SHA-256.
	b.archive.Run = cmp.Or(b.archive.Run, idOfExport(b.archive))
	b.contents = inspectContents(head, size)
	// The slug is the short description in the file's name. It may show the database's server or container.
	b.contents.part = refineWithSlug(b.contents.part, b.parsed.slug, configured.Sources(*b.cluster))
	return nil
}

// completeServers finds the database server of each dump of database accounts, which the dump itself doesn't show. It takes the server
// of the databases that the same backup script saved in that cluster at the same time.
func completeServers(bareCopies []*bareCopy) {
	type key struct {
		cluster, script string
		at              time.Time
	}
	keyOf := func(b *bareCopy) key { return key{b.parsed.cluster, b.contents.part.Kind.Traits().Script, b.parsed.at} }

	servers := map[key]source.Part{}
	for _, b := range bareCopies {
		if b.contents.part.Database != "" {
			servers[keyOf(b)] = b.contents.part
		}
	}

	for _, b := range bareCopies {
		database, hasDatabase := servers[keyOf(b)]
		lacksServer := b.contents.part.Accounts && b.parsed.slug == "" // A description in the file's name would show the server.
		if hasDatabase && lacksServer {
			b.contents.part.Kind, b.contents.part.Server = database.Kind, database.Server
		}
	}
}

// guess makes up the store's record of a backup of which only this copy is left, from the copy's name and contents. made contains the
// files that hosts are known to have made. Unsorted marks a backup whose host or data is unknown, so that no other backup replaces it.
func (b *bareCopy) guess(made map[madeKey]bool) backups.Archive {
	archive := b.archive
	archive.Path = path.Join(cmp.Or(b.cluster.Backup.Directory, "/"), strings.TrimSuffix(b.name, backups.SealedSuffix))
	if !b.cluster.IsHosts() {
		archive.Node = model.Core
	}

	if b.parsed.isExport {
		return archive
	}

	// The files of one run have the same time, so they get the same run ID.
	archive.Of = runs.NewID("adopted/" + archive.Cluster + "/" + runs.TimeKey(archive.Begun))
	hosts, part := b.possibleHosts(*b.cluster, made)
	switch {
	case archive.Node != "": // On ALS, the node was set above: it is the core, the main node.
	case len(hosts) == 1:
		archive.Node = hosts[0]
	default:
		archive.Node, archive.Unsorted = archives.UnknownHost, true
	}

	// The file's format is unknown, or the config names no data to back up. A command of the team may have made the file.
	if part.Kind == "" || len(b.cluster.Backup.Sources) == 0 {
		archive.Operation, archive.File = "an unknown command", cmp.Or(b.parsed.slug, "a file")
		archive.Unsorted = true
		return archive
	}

	archive.Operation, archive.Source = archives.TakeSources, &part
	archive.File, archive.Files = part.Name(), b.contents.count
	return archive
}

// possibleHosts returns the hosts that a copy may come from, and which data it contains, such as one database. A host matches if
// its entries of backup.sources cover that data. It doesn't if made shows that it already made another file of that data at that time.
// A host always matches if the copy's name contains it, or if it is the cluster's only host.
func (b *bareCopy) possibleHosts(c config.Cluster, made map[madeKey]bool) (hosts []string, part source.Part) {
	part = b.contents.part
	sources := configured.Sources(c)
	for _, host := range c.Hosts {
		namesOtherHost := b.parsed.host != "" && b.parsed.host != host.Name
		if namesOtherHost {
			continue
		}

		var hostSources []source.Source
		for _, s := range sources {
			if s.IsOn(host.Name, host.Roles) {
				hostSources = append(hostSources, s)
			}
		}

		matches := matchingParts(hostSources, b.contents.part)
		switch {
		case len(matches) > 0 && !made[madeKey{host.Name, matches[0].Name(), b.parsed.at}]:
			hosts = append(hosts, host.Name)
			part = matches[0]
		case b.parsed.host == host.Name, len(c.Hosts) == 1:
			hosts = append(hosts, host.Name)
		}
	}

	return hosts, part
}
