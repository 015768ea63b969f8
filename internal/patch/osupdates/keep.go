package osupdates

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/machine/changelog"
	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
	"alsbot/internal/text/prose"
)

// This file says which packages `os patch` keeps for an undo.

var (
	bootLoader = regexp.MustCompile(`^(grub|shim|u-boot|syslinux|extlinux|lilo|refind|systemd-boot|flash-kernel)`)
	// databaseServer matches the servers whose newer versions may convert their data. PostgreSQL has its series in its name.
	databaseServer = regexp.MustCompile(
		`^(mariadb-server|mysql(-community)?-server|percona-.*server|mongodb(-.*)?-server|(redis|valkey)-server|` +
			`clickhouse-server|firebird.*-server|etcd-server|(influxdb2?|cassandra|elasticsearch|opensearch|couchdb|neo4j)$)`)
	mariaDBSeries = regexp.MustCompile(`^\d+\.\d+`)
)

// sourceOfChange returns the source of a package. An undo takes all packages of a source back together.
func sourceOfChange(p changelog.Package) string {
	return changelog.NameOf(cmp.Or(p.Span.Source, p.Name))
}

// onlyByHand says, as a clause, why alsbot never undoes the update of a package, and what a person can do instead. The clause is "" if
// alsbot can undo the update.
func onlyByHand(p changelog.Package) (why string, instead model.Advice) {
	oldUpstream := apt.Upstream(p.Old)
	newUpstream := apt.Upstream(p.New)
	// For MariaDB, only a change of the series counts, such as from 10.5 to 10.11.
	if strings.HasPrefix(p.Name, "mariadb-") {
		oldUpstream = mariaDBSeries.FindString(oldUpstream)
		newUpstream = mariaDBSeries.FindString(newUpstream)
	}
	changesUpstream := p.Old != "" && oldUpstream != newUpstream

	switch {
	case kernelPackage.MatchString(p.Name) || sourceOfChange(p) == changelog.Kernel:
		return "it is a kernel", model.Advise("Start the old kernel from the boot loader's menu, and then remove the new one.")
	case bootLoader.MatchString(p.Name):
		return "it is a boot loader", model.Advise("Install its old version by hand, while you have the host's console.")
	case databaseServer.MatchString(p.Name) && changesUpstream:
		return "the new server may have converted its data", model.Advise("Install the old version by hand, and restore a backup.")
	}

	return "", model.Advice{}
}

// keepable returns, by node, the planned packages whose old versions are worth keeping, because `os undo` could put them back.
// It returns none on an ALS cluster, or if os.undo_within is 0. A package that is new to its node has no old version.
func keepable(c model.Cluster, planned *changelog.Planned) map[string][]string {
	namesByNode := map[string][]string{}
	if !c.IsHosts() || c.OS.UndoWithin == 0 {
		return namesByNode
	}

	for _, group := range planned.Groups {
		// If one package can't be undone, no package of its source can.
		isSourceByHand := map[string]bool{}
		for _, i := range group.Packages {
			if why, _ := onlyByHand(planned.Packages[i]); why != "" {
				isSourceByHand[sourceOfChange(planned.Packages[i])] = true
			}
		}

		var names []string
		for _, i := range group.Packages {
			if p := planned.Packages[i]; p.Old != "" && !isSourceByHand[sourceOfChange(p)] {
				names = append(names, p.Name)
			}
		}

		for _, host := range group.Nodes {
			namesByNode[host] = names
		}
	}

	return namesByNode
}

// KeptSetOf returns the name of the directory (the set) in which a download step keeps the old packages of its node, or "".
func KeptSetOf(s model.Step) string {
	if s.Key != stepDownload.Key {
		return ""
	}
	set, _ := apt.KeptBy(s.Argv)
	return set
}

// remarkOnUnkept reports the packages that can't be undone, because a patched host failed to keep their old versions.
func remarkOnUnkept(v *model.Verdict, rs model.Results, patched []node) {
	downloads := resultsOf(rs, stepDownload)
	for _, state := range []apt.DebState{apt.DebNoSpace, apt.DebFailed} {
		var hosts, names []string
		for _, n := range patched {
			for name, debState := range apt.Read(downloads[n.listedName]).Undo.Debs {
				if debState == state {
					hosts = append(hosts, n.name())
					names = append(names, name)
				}
			}
		}

		if len(hosts) == 0 {
			continue
		}

		why := "/var/cache had no room for the old packages"
		if state == apt.DebFailed {
			why = "the old packages couldn't be rebuilt"
		}

		slices.Sort(names)
		packages := prose.UpToThree(slices.Compact(names))
		v.AddRemark("There is no way back for "+packages+" on "+prose.NameOrCount(prose.Unique(hosts), "host")+": "+why, model.Advice{})
	}
}
