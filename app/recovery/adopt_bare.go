package recovery

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"path"
	"slices"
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

// This file adopts the copies that have no record, such as those of 1.3.0. It reads each in full, for its SHA-256.

// bareCopy is such a copy, with what its name and its contents show.
type bareCopy struct {
	*file
	named   named
	copy    backups.Copy
	archive backups.Archive
	seen    contents
}

func (r *recovery) adoptBare(ctx context.Context, g *register, files []*file) {
	var all []*bareCopy
	for _, f := range files {
		if strings.HasSuffix(strings.TrimSuffix(f.name, backups.SealedSuffix), source.ReceiptEnding) {
			r.noteReceipt(f.place())
			continue
		}
		name, _ := parseCopyName(r.Config, f.name) // sortFiles has found the cluster by this name.
		all = append(all, &bareCopy{file: f, named: name})
	}

	each(ctx, r, "reading the copies that have no record", all, func(b *bareCopy) {
		switch err := b.read(ctx); {
		case errors.Is(err, copies.ErrNoKey):
			r.note(lockedCopy, "%s", b.place())
		case errors.Is(err, copies.ErrDamaged):
			r.note(strangeFile, "%s: %v", b.place(), err)
		case err != nil:
			r.note(unreadFile, "%s: %v", b.place(), err)
		}
	})

	// The copies of files that are still on their hosts go first, because they rule those hosts out for the others.
	var orphans []*bareCopy
	made := map[madeKey]bool{}
	for _, b := range all {
		switch e := b.entryIn(g); {
		case b.archive.SHA256 == "":
		case e == nil:
			orphans = append(orphans, b)
		default:
			if e.isGuessed && e.isNew {
				e.Begun, e.Verdict = b.named.at, b.archive.Verdict
			}
			made[madeKey{e.Node, e.File, b.named.at}] = true
			r.addCopy(g, e, b.archive, b.copy)
		}
	}

	completeServers(orphans)
	for _, b := range orphans {
		e := b.entryIn(g) // Another location may have had the same backup.
		if e == nil {
			e = g.add(b.guess(made), b.in.Where)
			e.isGuessed = true
		}
		r.addCopy(g, e, b.archive, b.copy)
	}
}

func (r *recovery) noteReceipt(place string) {
	r.note(strangeFile, "%s is a receipt without its record, so only restic can restore that snapshot", place)
}

// madeKey is one file of one backup run.
type madeKey struct {
	host, series string
	at           time.Time
}

func (b *bareCopy) entryIn(g *register) *entry {
	if e := g.byID[b.archive.Run]; e != nil || !b.named.isExport {
		return e
	}
	return g.exports[[2]string{b.archive.Cluster, b.archive.SHA256}]
}

// read fills in the checksums and the contents.
func (b *bareCopy) read(ctx context.Context) error {
	f, err := b.in.Open(ctx, b.name, 0)
	if err != nil {
		return err
	}
	defer f.Close()

	stored, plain := sha256.New(), sha256.New()
	content := io.TeeReader(copies.Unhurried(ctx, f), stored)
	isEncrypted := offsite.IsEncrypted(b.name)
	if key := b.cluster.Backup.AgeIdentity.Reveal(); isEncrypted && key == "" {
		return copies.ErrNoKey
	} else if isEncrypted {
		if content, err = copies.Decrypt(content, key); err != nil {
			return err
		}
	}

	content = io.TeeReader(content, plain)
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

	b.copy = backups.Copy{Place: b.place(), Size: b.size, SHA256: hex.EncodeToString(stored.Sum(nil)), Encrypted: isEncrypted}
	b.archive = b.named.applyTo(backups.Archive{Size: size, SHA256: hex.EncodeToString(plain.Sum(nil)), Scheduled: true})
	b.archive.Run = cmp.Or(b.archive.Run, idOfExport(b.archive))
	b.seen = inspect(head, size)
	b.seen.part = withName(b.seen.part, b.named.slug, configured.Sources(*b.cluster))
	return nil
}

// completeServers gives a file of accounts the server of the databases that were saved with it. The file itself doesn't show that.
func completeServers(all []*bareCopy) {
	type key struct {
		cluster, script string
		at              time.Time
	}
	keyOf := func(b *bareCopy) key { return key{b.named.cluster, b.seen.part.Kind.Traits().Script, b.named.at} }
	servers := map[key]source.Part{}
	for _, b := range all {
		if b.seen.part.Database != "" {
			servers[keyOf(b)] = b.seen.part
		}
	}

	for _, b := range all {
		if of, ok := servers[keyOf(b)]; ok && b.seen.part.Accounts && b.named.slug == "" {
			b.seen.part.Kind, b.seen.part.Server = of.Kind, of.Server
		}
	}
}

// guess returns the backup of a copy whose original is lost. made has the files that hosts are known to have made.
func (b *bareCopy) guess(made map[madeKey]bool) backups.Archive {
	a := b.archive
	a.Path = path.Join(cmp.Or(b.cluster.Backup.Directory, "/"), strings.TrimSuffix(b.name, backups.SealedSuffix))
	if !b.cluster.IsHosts() {
		a.Node = model.Core
	}

	if b.named.isExport {
		return a
	}

	a.Of = runs.NewID("adopted/" + a.Cluster + "/" + runs.TimeKey(a.Begun)) // The files of one run have the same time.
	hosts, part := b.hostsOf(*b.cluster, made)
	switch {
	case a.Node != "":
	case len(hosts) == 1:
		a.Node = hosts[0]
	default:
		a.Node, a.Unsorted = archives.UnknownHost, true
	}

	if part.Kind == "" || len(b.cluster.Backup.Sources) == 0 {
		a.Operation, a.File = "an unknown command", cmp.Or(b.named.slug, "a file")
		a.Unsorted = true
		return a
	}

	a.Operation, a.Source = archives.TakeSources, &part
	a.File, a.Files = part.Name(), b.seen.count
	return a
}

// hostsOf returns the hosts that a copy may be from, and its part.
func (b *bareCopy) hostsOf(c config.Cluster, made map[madeKey]bool) (hosts []string, part source.Part) {
	part = b.seen.part
	sources := configured.Sources(c)
	for _, h := range c.Hosts {
		own := slices.DeleteFunc(slices.Clone(sources), func(s source.Source) bool { return !s.IsOn(h.Name, h.Roles) })
		like := partsLike(own, b.seen.part)
		switch {
		case b.named.host != "" && b.named.host != h.Name:
		case len(like) > 0 && !made[madeKey{h.Name, like[0].Name(), b.named.at}]:
			hosts, part = append(hosts, h.Name), like[0]
		case b.named.host == h.Name, len(c.Hosts) == 1:
			hosts = append(hosts, h.Name)
		}
	}

	return hosts, part
}
