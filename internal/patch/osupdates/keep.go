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
	databaseServer = regexp.MustCompile(`^(mariadb-server|mysql(-community)?-server|percona-.*server|mongodb(-.*)?-server|(redis|valkey)-server|` +
		`clickhouse-server|firebird.*-server|etcd-server|(influxdb2?|cassandra|elasticsearch|opensearch|couchdb|neo4j)$)`)
	mariaDBSeries = regexp.MustCompile(`^\d+\.\d+`)
)

// sourceOfChange returns the name under which a package goes back together with others.
func sourceOfChange(p changelog.Package) string {
	return changelog.NameOf(cmp.Or(p.Span.Source, p.Name))
}

// onlyByHand says, as a clause, why a package never goes back, and what to do instead. The clause is "" if it can go back.
func onlyByHand(p changelog.Package) (why string, instead model.Advice) {
	was, is := apt.Upstream(p.Old), apt.Upstream(p.New)
	if strings.HasPrefix(p.Name, "mariadb-") {
		was, is = mariaDBSeries.FindString(was), mariaDBSeries.FindString(is)
	}

	switch {
	case kernelPackage.MatchString(p.Name) || sourceOfChange(p) == changelog.Kernel:
		return "it is a kernel", model.Advise("Start the old kernel from the boot loader's menu, and then remove the new one.")
	case bootLoader.MatchString(p.Name):
		return "it is a boot loader", model.Advise("Install its old version by hand, while you have the host's console.")
	case databaseServer.MatchString(p.Name) && p.Old != "" && was != is:
		return "the new server may have converted its data", model.Advise("Install the old version by hand, and restore a backup.")
	}

	return "", instead
}

// keepable returns, by node, the packages of a plan that an undo could put back.
func keepable(c model.Cluster, planned *changelog.Planned) map[string][]string {
	names := map[string][]string{}
	if !c.IsHosts() || c.OS.UndoWithin == 0 {
		return names
	}

	for _, group := range planned.Groups {
		stays := map[string]bool{}
		for _, i := range group.Packages {
			if why, _ := onlyByHand(planned.Packages[i]); why != "" {
				stays[sourceOfChange(planned.Packages[i])] = true
			}
		}

		var some []string
		for _, i := range group.Packages {
			if p := planned.Packages[i]; p.Old != "" && !stays[sourceOfChange(p)] {
				some = append(some, p.Name)
			}
		}

		for _, node := range group.Nodes {
			names[node] = some
		}
	}

	return names
}

// KeptSetOf returns the set in which a step keeps the old packages of its node, or "".
func KeptSetOf(s model.Step) string {
	if s.Key != stepDownload.Key {
		return ""
	}
	set, _ := apt.KeptBy(s.Argv)
	return set
}

// remarkOnUnkept reports the hosts that were patched without a way back.
func remarkOnUnkept(v *model.Verdict, rs model.Results, patched []node) {
	downloads := resultsOf(rs, stepDownload)
	for _, state := range []apt.DebState{apt.DebNoSpace, apt.DebFailed} {
		var hosts, names []string
		for _, n := range patched {
			for name, became := range apt.Read(downloads[n.listedName]).Undo.Debs {
				if became == state {
					hosts, names = append(hosts, n.name()), append(names, name)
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
		v.AddRemark("There is no way back for "+prose.UpToThree(slices.Compact(names))+" on "+prose.NameOrCount(prose.Unique(hosts), "host")+
			": "+why, model.Advice{})
	}
}
