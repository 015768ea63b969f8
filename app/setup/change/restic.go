package change

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"alsbot/app/setup/firstconfig"
	"alsbot/app/setup/yamledit"
	"alsbot/internal/backup/capacity"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/ops/configured"
	"alsbot/internal/text/prose"
)

// This file finds the trees that are too large for archives, and sends them to restic.

// largeTree is the size from which setup offers restic, even if the archives fit.
const largeTree = 5 << 30

// Tree is the files of one source, on a host that this call inspected.
type Tree struct {
	Host, Name string
	Bytes      int64
	// IsLarge is true if the tree has more than 5 GiB, or is the largest one on a host whose archives won't fit on its disk.
	IsLarge, IsIncremental bool
}

func (t Tree) String() string { return t.Name + " on " + t.Host + " (" + prose.Size(t.Bytes) + ")" }

// Restic is the option to send some trees to a restic repository. Password is used unless the service already has one.
type Restic struct {
	Repository, Password string
	// IsChosen is true if the password is the person's own, and no random one.
	IsChosen bool
	Env      map[string]string
	Trees    []Tree
}

// treeOf measures the files that s, an entry of backup.sources, backs up on a host, so that setup can offer restic for large ones.
// isTree is false if setup hasn't just inspected the host, if s isn't for that host, or if restic can't take s. That is so for databases,
// and for /etc, which a new host needs before it has restic.
func (e *editor) treeOf(cl config.Cluster, h config.Host, s source.Source) (tree Tree, isTree bool) {
	server, isRequested := e.requestedServer(cl, h)
	staysArchive := s.Kind.HasServers() || slices.Contains(s.Names, "/etc")
	if !isRequested || !s.IsOn(h.Name, h.Roles) || staysArchive {
		return Tree{}, false
	}

	terms := configured.Terms(e.Config, cl)[h.Name]
	size := sizeOfFiles(server, terms, []source.Source{s})
	return Tree{Host: h.Name, Name: s.Scope().Name(), Bytes: size, IsLarge: size > largeTree, IsIncremental: s.Incremental}, true
}

// findTrees lists in Result.Trees the directory trees that get backups on the inspected hosts, the largest of each host first.
// Setup offers restic for those that are marked as large. A tree is incremental if restic backs it up already.
func (e *editor) findTrees() error {
	for _, cl := range e.backedUpClusters() {
		for _, h := range cl.Hosts {
			var trees []Tree
			for _, s := range configured.Sources(cl) {
				if t, isTree := e.treeOf(cl, h, s); isTree {
					trees = append(trees, t)
				}
			}

			slices.SortStableFunc(trees, func(a, b Tree) int { return cmp.Compare(b.Bytes, a.Bytes) })

			// If the archives don't fit on the host, its largest archived tree counts as large, whatever its size.
			largest := slices.IndexFunc(trees, func(t Tree) bool { return !t.IsIncremental && t.Bytes > 0 })
			if largest >= 0 && !e.archivesFit(cl, h) {
				trees[largest].IsLarge = true
			}

			e.Trees = append(e.Trees, trees...)
		}
	}

	return nil
}

// archivesFit reports whether a host's backup directory has enough space for the fewest nightly archives that the host can keep.
// The archives that it already has count as free space. If the host's disks are unknown, the answer is true.
func (e *editor) archivesFit(cl config.Cluster, h config.Host) bool {
	server := e.servers[h.Name]
	if len(server.Scale.Disks) == 0 {
		return true
	}

	size := sizeOfNight(server, configured.Terms(e.Config, cl)[h.Name])
	space := server.Scale.DiskOf(cl.Backup.Directory).UsableSpace + server.Scale.Sizes[cl.Backup.Directory]
	disk := capacity.Disk{UsableSpace: space, Series: []capacity.Series{{Size: size}}}
	return capacity.CanFit(backups.Keep(cl.Backup.Keep), disk)
}

// useRestic switches the directory trees in Options.Restic from nightly archives to restic, which the config calls `incremental: true`.
// It writes the repository into each cluster that uses restic, if setup has just inspected one of that cluster's hosts.
func (e *editor) useRestic() error {
	if e.Restic == nil {
		return nil
	}
	if !fitsInFile(e.Restic.Password) {
		return errors.New("alsbot can't keep the password of RESTIC_PASSWORD in a file, because it begins with #, has a blank at one end, " +
			"or has a tab or a line break. Choose another one. For a repository that exists, add one with `restic key add`")
	}

	for _, cl := range e.backedUpClusters() {
		usesRestic := e.makeIncremental(cl)
		if !usesRestic || !e.hasRequestedHost(cl) {
			continue
		}
		if err := e.setRepository(cl); err != nil {
			return err
		}
	}
	return nil
}

// makeIncremental has restic back up the directory trees in Options.Restic: it sets `incremental: true` in their entries of a cluster's
// backup.sources. Entries for databases stay as they are. It reports whether any entry of the cluster uses restic afterwards.
func (e *editor) makeIncremental(cl config.Cluster) (usesRestic bool) {
	for i, s := range configured.Sources(cl) {
		if s.Incremental {
			usesRestic = true
			continue
		}

		name, hosts := s.Scope().Name(), hostsOf(cl, s)
		isChosen := slices.ContainsFunc(e.Restic.Trees, func(tree Tree) bool { return tree.Name == name && slices.Contains(hosts, tree.Host) })
		if !isChosen || s.Kind.HasServers() {
			continue
		}

		e.doc.Set(e.sourceList(cl).To(i, "incremental"), "true")
		e.Notes = append(e.Notes, "restic takes the backups of "+name+" on "+prose.List(hosts)+
			". Such a host gets the repository's password, and can delete its snapshots.")
		usesRestic = true
	}
	return usesRestic
}

// fitsInFile reports whether the config would read a password from its file exactly as it was written. The config trims blanks there, and
// takes a line that begins with # for a comment.
func fitsInFile(password string) bool {
	hasOuterBlank := password != strings.TrimSpace(password)
	isComment := strings.HasPrefix(password, "#")
	hasTabOrLineBreak := strings.ContainsAny(password, "\t\r\n")
	return !hasOuterBlank && !isComment && !hasTabOrLineBreak
}

// setRepository writes a cluster's section backup.restic. It keeps the password that the service has, and returns an error if the person
// chose another one.
func (e *editor) setRepository(cl config.Cluster) error {
	current, section := cl.Backup.Restic, e.pathOf(cl, "backup", "restic")
	storedPassword := cmp.Or(current.Password.Reveal(), strings.TrimSpace(e.present.ResticPassword))
	differsFromStored := storedPassword != "" && storedPassword != e.Restic.Password
	// IsChosen means that the password is the person's own, from RESTIC_PASSWORD, and no random one.
	if e.Restic.IsChosen && differsFromStored {
		return errors.New("RESTIC_PASSWORD isn't the password that alsbot has. If no backup needs that one, put yours into " +
			firstconfig.OfRestic + ", or wherever backup.restic.password points")
	}

	if current.Repository != e.Restic.Repository {
		if current.Repository != "" {
			e.Notes = append(e.Notes, "The new repository replaces "+source.WithoutLogin(current.Repository)+" for all of @"+cl.Name+
				". alsbot can only restore the snapshots that are in the new one.")
		}
		if e.doc.Get(section) == nil { // Begin the section in YAML's block style.
			e.doc.Set(section, "\nrepository: \"\"")
		}
		e.doc.Set(section.To("repository"), yamledit.Scalar(e.Restic.Repository))
	}

	if current.Password == "" {
		e.setSecret(section.To("password"), firstconfig.OfRestic, cmp.Or(storedPassword, e.Restic.Password))
	}

	for _, name := range slices.Sorted(maps.Keys(e.Restic.Env)) {
		e.setSecret(section.To("env", name), firstconfig.Directory+"/restic_"+strings.ToLower(name), e.Restic.Env[name])
	}

	return nil
}
