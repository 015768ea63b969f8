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

// adoptBare adopts copies that have no record. It matches each with a known backup, or else guesses its backup from its name and contents.
func (r *recovery) adoptBare(ctx context.Context, reg *register, files []*file) {
	// The copies of known backups go first. Those are still on their hosts, which rules these hosts out for the other copies.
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

		// The copy's name shows the time and the verdict, which the file on the node doesn't.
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

// readBareCopies reads the files in full, except for restic's receipts. A copy that can't be read is noted, and is returned without
// a SHA-256.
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

// entryIn returns the backup in the register that this is a copy of, or nil. An export is also found by its SHA-256.
func (b *bareCopy) entryIn(reg *register) *entry {
	if e := reg.byID[b.archive.Run]; e != nil {
		return e
	}
	if !b.parsed.isExport {
		return nil
	}
	return reg.exports[exportKey{b.archive.Cluster, b.archive.SHA256}]
}

// read reads the whole copy, decrypted if necessary, and fills in b.copy, b.archive and b.contents.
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
	b.archive.Run = cmp.Or(b.archive.Run, idOfExport(b.archive))
	b.contents = inspectContents(head, size)
	b.contents.part = refineWithSlug(b.contents.part, b.parsed.slug, configured.Sources(*b.cluster))
	return nil
}

// completeServers sets the server of each dump of database accounts, which the dump itself doesn't show. It takes the server of the
// databases that were saved at the same time.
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
		lacksServer := b.contents.part.Accounts && b.parsed.slug == "" // A slug in the name would show the server.
		if hasDatabase && lacksServer {
			b.contents.part.Kind, b.contents.part.Server = database.Kind, database.Server
		}
	}
}

// guess returns the backup record for a copy whose original is lost. made contains the files that hosts are known to have made.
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
	hosts, part := b.hostsOf(*b.cluster, made)
	switch {
	case archive.Node != "": // On ALS, the node is the core.
	case len(hosts) == 1:
		archive.Node = hosts[0]
	default:
		archive.Node, archive.Unsorted = archives.UnknownHost, true
	}

	if part.Kind == "" || len(b.cluster.Backup.Sources) == 0 {
		archive.Operation, archive.File = "an unknown command", cmp.Or(b.parsed.slug, "a file")
		archive.Unsorted = true
		return archive
	}

	archive.Operation, archive.Source = archives.TakeSources, &part
	archive.File, archive.Files = part.Name(), b.contents.count
	return archive
}

// hostsOf returns the hosts that a copy may come from, and the part of a source that it contains. A host that is known to have made
// another file of that part at the same time doesn't match by its sources.
func (b *bareCopy) hostsOf(c config.Cluster, made map[madeKey]bool) (hosts []string, part source.Part) {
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
