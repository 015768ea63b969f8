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

// Tree is the files of one source on a host that this call has looked at.
type Tree struct {
	Host, Name string
	Bytes      int64
	// IsLarge is true if it has more than 5 GiB, or is the largest one of a host whose archives won't fit.
	IsLarge, IsIncremental bool
}

func (t Tree) String() string { return t.Name + " on " + t.Host + " (" + prose.Size(t.Bytes) + ")" }

// Restic is the wish to send some trees to a repository. The password is used unless the service has one.
type Restic struct {
	Repository, Password string
	// IsChosen is true if the password is the person's own.
	IsChosen bool
	Env      map[string]string
	Trees    []Tree
}

// treeOf measures a source on a host. /etc stays an archive, because a new host needs it before it has restic.
func (e *editor) treeOf(cl config.Cluster, h config.Host, s source.Source) (t Tree, isTree bool) {
	server, isRequested := e.requestedServer(cl, h)
	if !isRequested || s.Kind.HasServers() || !s.IsOn(h.Name, h.Roles) || slices.Contains(s.Names, "/etc") {
		return t, false
	}
	t = Tree{Host: h.Name, Name: s.Scope().Name(), IsIncremental: s.Incremental,
		Bytes: sizeOfFiles(server, configured.Terms(e.Config, cl)[h.Name], []source.Source{s})}
	t.IsLarge = t.Bytes > largeTree
	return t, true
}

// findTrees lists the trees of the wished hosts, the largest of each host first.
func (e *editor) findTrees() error {
	for _, cl := range e.backedUp() {
		for _, h := range cl.Hosts {
			var trees []Tree
			for _, s := range configured.Sources(cl) {
				if t, isTree := e.treeOf(cl, h, s); isTree {
					trees = append(trees, t)
				}
			}

			slices.SortStableFunc(trees, func(a, b Tree) int { return cmp.Compare(b.Bytes, a.Bytes) })
			if i := slices.IndexFunc(trees, func(t Tree) bool { return !t.IsIncremental && t.Bytes > 0 }); i >= 0 && !e.fits(cl, h) {
				trees[i].IsLarge = true
			}

			e.Trees = append(e.Trees, trees...)
		}
	}

	return nil
}

// fits reports whether the fewest archives that a host can keep have room there. Those that it has already count as room.
func (e *editor) fits(cl config.Cluster, h config.Host) bool {
	s := e.servers[h.Name]
	size := sizeOfNight(s, configured.Terms(e.Config, cl)[h.Name])
	disk := capacity.Disk{UsableSpace: s.Scale.DiskOf(cl.Backup.Directory).UsableSpace + s.Scale.Sizes[cl.Backup.Directory],
		Series: []capacity.Series{{Size: size}}}
	return len(s.Scale.Disks) == 0 || capacity.CanFit(backups.Keep(cl.Backup.Keep), disk)
}

// useRestic makes the sources of the wished trees incremental, and gives the repository to the clusters of this call that use restic.
func (e *editor) useRestic() error {
	if e.Restic == nil {
		return nil
	}
	if !fitsInFile(e.Restic.Password) {
		return errors.New("alsbot can't keep the password of RESTIC_PASSWORD in a file, because it begins with #, has a blank at one end, " +
			"or has a tab or a line break. Choose another one. For a repository that exists, add one with `restic key add`")
	}

	for _, cl := range e.backedUp() {
		isUsed := false
		isMeant := slices.ContainsFunc(cl.Hosts, func(h config.Host) bool { _, isRequested := e.requestedServer(cl, h); return isRequested })
		for k, s := range configured.Sources(cl) {
			isRequested := slices.ContainsFunc(e.Restic.Trees, func(t Tree) bool {
				return t.Name == s.Scope().Name() && slices.Contains(hostsOf(cl, s), t.Host) && !s.Kind.HasServers()
			})
			if isRequested && !s.Incremental {
				e.doc.Set(e.sourceList(cl).To(k, "incremental"), "true")
				e.Notes = append(e.Notes, "restic takes the backups of "+s.Scope().Name()+" on "+prose.List(hostsOf(cl, s))+
					". Such a host gets the repository's password, and can delete its snapshots.")
			}
			isUsed = isUsed || isRequested || s.Incremental
		}
		if !isUsed || !isMeant {
			continue
		}
		if err := e.setRepository(cl); err != nil {
			return err
		}
	}
	return nil
}

// fitsInFile reports whether the config reads a password from its file as it was written. A line with # is a comment there.
func fitsInFile(password string) bool {
	return password == strings.TrimSpace(password) && !strings.HasPrefix(password, "#") && !strings.ContainsAny(password, "\t\r\n")
}

func (e *editor) setRepository(cl config.Cluster) error {
	now, section := cl.Backup.Restic, e.pathOf(cl, "backup", "restic")
	stored := cmp.Or(now.Password.Reveal(), strings.TrimSpace(e.present.ResticPassword))
	if e.Restic.IsChosen && stored != "" && stored != e.Restic.Password {
		return errors.New("RESTIC_PASSWORD isn't the password that alsbot has. If no backup needs that one, put yours into " +
			firstconfig.OfRestic + ", or wherever backup.restic.password points")
	}

	if now.Repository != e.Restic.Repository {
		if now.Repository != "" {
			e.Notes = append(e.Notes, "The new repository replaces "+source.WithoutLogin(now.Repository)+" for all of @"+cl.Name+
				". alsbot can only restore the snapshots that are in the new one.")
		}
		if e.doc.Get(section) == nil {
			e.doc.Set(section, "\nrepository: \"\"")
		}
		e.doc.Set(section.To("repository"), yamledit.Scalar(e.Restic.Repository))
	}

	if now.Password == "" {
		e.setSecret(section.To("password"), firstconfig.OfRestic, cmp.Or(stored, e.Restic.Password))
	}

	for _, name := range slices.Sorted(maps.Keys(e.Restic.Env)) {
		e.setSecret(section.To("env", name), firstconfig.Directory+"/restic_"+strings.ToLower(name), e.Restic.Env[name])
	}

	return nil
}
