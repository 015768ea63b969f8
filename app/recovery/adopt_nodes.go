package recovery

import (
	"context"
	"path"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/runs"
)

// This file adopts the files in the nodes' backup directories. Those files have no records.

// original is a backup file on a node, as opposed to a copy in a location.
type original struct {
	nodeFile
	node    *node
	archive backups.Archive // archive contains what the file's name shows, and later what its contents show.
	slug    string
}

// originalOf describes a file in a node's backup directory as a backup, as far as its name shows. An original is such a file, as opposed
// to a copy elsewhere. isBackup is false if alsbot didn't make the file for the node's cluster, or if the file is empty or dated in
// the future.
func (r *recovery) originalOf(n *node, f nodeFile) (o *original, isBackup bool) {
	archive := backups.Archive{
		Cluster: n.cluster.Name, Node: n.name, Path: path.Join(n.dir, f.name), Size: f.size,
		Verdict: backups.Verified, Begun: f.written, At: f.written, Scheduled: true,
	}
	o = &original{nodeFile: f, node: n}

	if n.cluster.IsHosts() {
		host, rest := cutHost(n.cluster, f.name)
		match := sourceName.FindStringSubmatch(rest)
		if match == nil || host != n.name {
			return nil, false
		}
		// The name contains a short description of the data (the slug), and the ID of the run that made the file.
		o.slug = match[1]
		archive.Of = match[2]
		archive.Operation = archives.TakeSources
		// The run that made the file derived the backup's ID with the same formula.
		archive.Run = runs.NewID(archive.Of + "/file/" + archive.Node + archive.Path)
	} else {
		name, ok := parseCopyName(r.Config, f.name)
		isOwnExport := ok && name.isExport && name.cluster == archive.Cluster
		if !isOwnExport || offsite.IsEncrypted(f.name) {
			return nil, false
		}
		archive = name.applyTo(archive)
	}

	o.archive = archive
	return o, f.size > 0 && offsite.IsPast(archive.At)
}

// adoptFromNodes adds the backup files on the nodes to the register of known backups. It reads the files that belong to no known backup,
// to learn their SHA-256 and which data they contain.
func (r *recovery) adoptFromNodes(ctx context.Context, reg *register) {
	unknown := r.matchNodeFiles(reg)

	forEachParallel(ctx, r, "reading the files on the nodes", unknown, func(o *original) {
		sum, head, err := r.readFile(ctx, o.node, o.archive.Path)
		if err != nil {
			r.note(unreadableFile, "%s: %v", o.archive.Place(), err)
			return
		}
		o.archive.SHA256 = sum
		if o.node.cluster.IsHosts() {
			o.identify(inspectContents(head, o.size))
		}
	})

	for _, o := range unknown {
		r.adoptOriginal(reg, o)
	}
}

// matchNodeFiles compares the files on the nodes with the register of known backups. A backup that a recovery found only as a copy is
// marked as present if its node has a file with the right name and size. matchNodeFiles returns the backup files that are still unknown.
func (r *recovery) matchNodeFiles(reg *register) (unknown []*original) {
	type nodeKey struct{ cluster, node, name string }
	notYetFound := map[nodeKey]*entry{}

	// Several nodes may have mounted the same directory. Its files are read only once.
	type fileKey struct {
		cluster, name string
		size          int64
	}
	keyOf := func(a backups.Archive) fileKey { return fileKey{a.Cluster, path.Base(a.Path), a.Size} }
	isSeen := map[fileKey]bool{}

	for _, e := range reg.byID {
		// Gone is "" for a backup that is known to be on its node, and notFound for one that a recovery hasn't seen there yet.
		switch e.Gone {
		case "":
			isSeen[keyOf(e.Archive)] = true
		case notFound:
			notYetFound[nodeKey{e.Cluster, e.Node, path.Base(e.Path)}] = e
		}
	}

	for _, n := range r.nodes {
		if owner := n.holder.name; owner != "" && !r.own.id.Includes(owner) { // Another alsbot installation owns the node and its files.
			continue
		}

		for _, f := range n.files {
			o, isBackup := r.originalOf(n, f)
			e := notYetFound[nodeKey{n.cluster.Name, n.name, f.name}]
			if e == nil && isBackup {
				e = reg.byID[o.archive.Run]
			}

			switch {
			case e != nil:
				if e.Gone == notFound && e.Size == f.size {
					reg.markOnNode(e, n, f.name)
				}
			case !isBackup:
				continue
			case strings.HasSuffix(f.name, source.ReceiptEnding):
				// A receipt is a small file that stands for a snapshot in restic. It can't be used without the record that describes it.
				r.noteReceipt(o.archive.Place())
			case !reg.places[o.archive.Place()] && !isSeen[keyOf(o.archive)]:
				isSeen[keyOf(o.archive)] = true
				unknown = append(unknown, o)
			}
		}
	}
	return unknown
}

// identify finds out which data a host's backup file contains, such as one database in one container, and sets that in o.archive.
// It makes guesses from seen, which is what the file's first bytes show, and from the cluster's backup.sources.
// The file's name contains a digest of the data's name, which confirms the right guess.
func (o *original) identify(seen contents) {
	fromContents := refineWithSlug(seen.part, o.slug, nil)

	var guesses []source.Part
	for _, s := range configured.Sources(o.node.cluster) {
		inContainer := fromContents
		inContainer.Server = source.ServerIn(s.Container)
		guesses = append(guesses, s.Named()...)
		guesses = append(guesses, inContainer)
	}

	part := fromContents // If the name confirms no guess, the contents decide.
	for _, guess := range guesses {
		if hostbackup.FileName(o.node.name, o.archive.Of, guess, source.CompressionOf(o.name)) == o.name {
			part = guess
			break
		}
	}

	// The description comes from a file that isn't trusted, so it is used only if alsbot could have written it.
	if offsite.IsPart(part) {
		o.archive.Source = &part
		o.archive.File = part.Name()
		o.archive.Files = seen.count
	}
}

// isCovered reports whether one of the cluster's sources covers a host's file. o.archive.Source must be set.
func (o *original) isCovered() bool {
	return slices.ContainsFunc(configured.Sources(o.node.cluster), func(s source.Source) bool { return s.Covers(*o.archive.Source) })
}

// adoptOriginal adds a backup file that was found on a node to the register of known backups. The file must have been read already.
// A backup that the register already contains isn't added again, unless this cluster's backup.sources cover the file.
func (r *recovery) adoptOriginal(reg *register, o *original) {
	archive := o.archive
	if archive.SHA256 == "" { // The file couldn't be read.
		return
	}

	if o.node.cluster.IsHosts() {
		// Source is nil if identify didn't recognize the file's contents.
		if archive.Source == nil {
			r.note(unknownFile, "%s has the name of a backup, and other contents", archive.Place())
			return
		}
		if reg.byID[archive.Run] != nil && !o.isCovered() {
			return // Another cluster contains the same machine, and already got the file.
		}
	} else if known := reg.exports[exportKey{archive.Cluster, archive.SHA256}]; known != nil {
		// The export may already be marked on another node, because several nodes may have mounted the same directory.
		if known.Gone == notFound {
			reg.markOnNode(known, o.node, o.name)
		}
		return
	}

	// The usual name of an export, the backup of an ALS cluster, contains no ID.
	if archive.Run == "" {
		archive.Run = idOfExport(archive)
	}
	e := reg.add(archive, o.node.dir+" on "+model.NodeName(archive.Node))
	e.isGuessed = true
	reg.markOnNode(e, o.node, o.name)
}

// idOfExport returns an ID for an export whose name contains none. Each recovery derives the same ID.
func idOfExport(a backups.Archive) string {
	return runs.NewID(strings.Join([]string{"adopted", a.Cluster, a.SHA256}, "/"))
}

// applyTo returns the record of a backup with the fields that the file's name shows: ID, cluster, time, and whether it is suspect.
// For an export, the backup of an ALS cluster, it also sets the kind. Unsorted marks an export whose exact contents are unknown, so that
// no other export replaces it.
func (name parsedName) applyTo(archive backups.Archive) backups.Archive {
	archive.Run, archive.Cluster = name.id, name.cluster
	archive.Begun, archive.At = name.at, name.at
	archive.Verdict = backups.Verified
	if name.isSuspect {
		archive.Verdict = backups.Suspect
	}

	if name.isExport {
		archive.Operation = "export cluster"
		archive.Unsorted = true // The export of one node or of chosen contents has the same kind of name.
	}

	if name.isExport && name.isBeforeRestore {
		archive.Contents, archive.Unsorted = backups.BeforeRestore, false
	}
	return archive
}

// markSmallAsSuspect keeps a recovery from trusting a backup that has shrunk. It looks at the backups that were guessed from a file on
// a host and have no copy. Such a backup is suspect if it is empty or much smaller than the last verified backup of the same data.
// A host doesn't show which of its files were suspect, but suspect files get no copies. entries is sorted, the oldest first.
func (r *recovery) markSmallAsSuspect(entries []*entry) {
	type seriesKey struct{ cluster, series string }
	lastVerified := map[seriesKey]*entry{}
	for _, e := range entries {
		key := seriesKey{e.Cluster, e.Series()}
		mayBeSuspect := e.isGuessed && e.Source != nil && len(e.Copies) == 0
		if mayBeSuspect && r.hasShrunk(e, lastVerified[key]) {
			e.Verdict, e.OnlySmall = backups.Suspect, true
		} else if e.Verdict == backups.Verified {
			lastVerified[key] = e
		}
	}
}

// hasShrunk reports whether a backup is empty or much smaller, compared with the previous backup. previous may be nil.
func (r *recovery) hasShrunk(e, previous *entry) bool {
	if previous == nil {
		return false
	}

	c, _ := r.Config.Cluster(e.Cluster)
	// Band is the fraction of the previous size below which a backup is suspect. Files counts the backup's tables, accounts or files.
	isMuchSmaller := float64(e.Size) < c.Backup.Band*float64(previous.Size)
	becameEmpty := e.Files == "0" && previous.Files != "0"
	return isMuchSmaller || becameEmpty
}
