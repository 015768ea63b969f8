package recovery

import (
	"context"
	"path"
	"slices"
	"strconv"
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

// This file adopts the files in the nodes' backup directories. They have no records.

// original is a file on a node that has to be read.
type original struct {
	nodeFile
	on      *node
	archive backups.Archive // archive has what the name shows, and later what the file does.
	slug    string
}

// originalOf returns what the name of a file on a node shows, if alsbot has made it for the node's cluster.
func (r *recovery) originalOf(n *node, f nodeFile) (*original, bool) {
	a := backups.Archive{Cluster: n.cluster.Name, Node: n.name, Path: path.Join(n.dir, f.name), Size: f.size, Verdict: backups.Verified,
		Begun: f.written, At: f.written, Scheduled: true}
	o := &original{nodeFile: f, on: n}
	if n.cluster.IsHosts() {
		host, rest := cutHost(n.cluster, f.name)
		m := sourceName.FindStringSubmatch(rest)
		if m == nil || host != n.name {
			return nil, false
		}
		o.slug = m[1]
		a.Of, a.Operation = m[2], archives.TakeSources
		a.Run = runs.NewID(a.Of + "/file/" + a.Node + a.Path) // The run that made the file has derived its ID in this way.
	} else {
		name, ok := parseCopyName(r.Config, f.name)
		if !ok || !name.isExport || name.cluster != a.Cluster || offsite.IsEncrypted(f.name) {
			return nil, false
		}
		a = name.applyTo(a)
	}

	o.archive = a
	return o, f.size > 0 && offsite.IsPast(a.At)
}

func (r *recovery) adoptFromNodes(ctx context.Context, g *register) {
	// An adopted backup is on its node if a file there has the name and the size from its record.
	missed := map[[3]string]*entry{}
	// Several nodes may have mounted the same directory, and its files are read once.
	met := map[[3]string]bool{}
	keyOf := func(a backups.Archive) [3]string {
		return [3]string{a.Cluster, path.Base(a.Path), strconv.FormatInt(a.Size, 10)}
	}
	for _, e := range g.byID {
		met[keyOf(e.Archive)] = met[keyOf(e.Archive)] || e.Gone == ""
		if e.Gone == notFound {
			missed[[3]string{e.Cluster, e.Node, path.Base(e.Path)}] = e
		}
	}

	var unknown []*original
	for _, n := range r.nodes {
		if owner := n.holder.name; owner != "" && !r.own.id.Includes(owner) { // Another installation has the node and its files.
			continue
		}

		for _, f := range n.files {
			o, isBackup := r.originalOf(n, f)
			e := missed[[3]string{n.cluster.Name, n.name, f.name}]
			if e == nil && isBackup {
				e = g.byID[o.archive.Run]
			}

			switch {
			case e != nil && e.Gone == notFound && e.Size == f.size:
				g.markOnNode(e, n, f.name)
			case e == nil && isBackup && strings.HasSuffix(f.name, source.ReceiptEnding):
				r.noteReceipt(o.archive.Place())
			case e == nil && isBackup && !g.places[o.archive.Place()] && !met[keyOf(o.archive)]:
				met[keyOf(o.archive)] = true
				unknown = append(unknown, o)
			}
		}
	}

	each(ctx, r, "reading the files on the nodes", unknown, func(o *original) {
		sum, head, err := r.read(ctx, o.on, o.archive.Path)
		if err != nil {
			r.note(unreadFile, "%s: %v", o.archive.Place(), err)
			return
		}
		o.archive.SHA256 = sum
		if o.on.cluster.IsHosts() {
			o.identify(inspect(head, o.size))
		}
	})

	for _, o := range unknown {
		r.adoptOriginal(g, o)
	}
}

// identify finds the series of a host's file. Its name has a digest of that series, which confirms a guess.
func (o *original) identify(seen contents) {
	var guesses []source.Part
	named := withName(seen.part, o.slug, nil)
	for _, s := range configured.Sources(o.on.cluster) {
		inContainer := named
		inContainer.Server = source.ServerIn(s.Container)
		guesses = append(append(guesses, s.Named()...), inContainer)
	}

	guesses = append(guesses, named)
	i := slices.IndexFunc(guesses, func(p source.Part) bool { return hostbackup.FileName(o.on.name, o.archive.Of, p) == o.name })
	part := guesses[(i+len(guesses))%len(guesses)] // Without a match, the contents decide.
	if offsite.IsPart(part) {
		o.archive.Source, o.archive.File = &part, part.Name()
		o.archive.Files = seen.count
	}
}

// isCovered reports whether the cluster has a source for a host's file.
func (o *original) isCovered() bool {
	return slices.ContainsFunc(configured.Sources(o.on.cluster), func(s source.Source) bool { return s.Covers(*o.archive.Source) })
}

func (r *recovery) adoptOriginal(g *register, o *original) {
	a := o.archive
	isExport := !o.on.cluster.IsHosts()
	switch same := g.exports[exportKey{a.Cluster, a.SHA256}]; {
	case a.SHA256 == "":
	case isExport && same != nil && same.Gone == notFound:
		g.markOnNode(same, o.on, o.name)
	case isExport && same != nil: // Several nodes may have mounted the same directory.
	case !isExport && a.Source == nil:
		r.note(strangeFile, "%s has the name of a backup, and other contents", a.Place())
	case !isExport && g.byID[a.Run] != nil && !o.isCovered(): // Another cluster has the same machine, and has got the file.
	default:
		if a.Run == "" {
			a.Run = idOfExport(a)
		}
		e := g.add(a, o.on.dir+" on "+model.NodeName(a.Node))
		e.isGuessed = true
		g.markOnNode(e, o.on, o.name)
	}
}

// idOfExport returns an ID for an export whose name has none. Each recovery derives the same one.
func idOfExport(a backups.Archive) string {
	return runs.NewID(strings.Join([]string{"adopted", a.Cluster, a.SHA256}, "/"))
}

// applyTo returns a backup with what its name shows.
func (n parsed) applyTo(a backups.Archive) backups.Archive {
	a.Run, a.Cluster = n.id, n.cluster
	a.Begun, a.At = n.at, n.at
	a.Verdict = backups.Verified
	if n.isSuspect {
		a.Verdict = backups.Suspect
	}

	if n.isExport {
		a.Operation = "export cluster"
		a.Unsorted = true // The export of one node or of chosen contents has the same kind of name.
	}

	if n.isExport && n.isBeforeRestore {
		a.Contents, a.Unsorted = backups.BeforeRestore, false
	}
	return a
}

// markSmallAsSuspect calls a file suspect that has no copy, and is empty or much smaller than the one before it. A host doesn't show which of
// its files were suspect, and those get no copies. all is sorted, the oldest first.
func (r *recovery) markSmallAsSuspect(all []*entry) {
	before := map[[2]string]*entry{}
	for _, e := range all {
		c, _ := r.Config.Cluster(e.Cluster)
		key := [2]string{e.Cluster, e.Series()}
		last := before[key]
		hasShrunk := last != nil && (float64(e.Size) < c.Backup.Band*float64(last.Size) || (e.Files == "0" && last.Files != "0"))
		if e.isGuessed && e.Source != nil && len(e.Copies) == 0 && hasShrunk {
			e.Verdict, e.OnlySmall = backups.Suspect, true
		} else if e.Verdict == backups.Verified {
			before[key] = e
		}
	}
}
