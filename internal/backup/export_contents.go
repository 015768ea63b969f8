package backup

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file reads what kato and the node report about a new archive, and finds the parts that it lacks.

// katoWarning quotes the line of kato's output that makes a readable archive suspect. It returns "" if there is none.
func katoWarning(r model.Result) string {
	if said := kato.WhyExportIsSuspect(r.Output, r.Exit); said != "" {
		return fmt.Sprintf("%s (status %d)", said, r.Exit)
	}
	return ""
}

// readMembers returns the first two components of the paths in the archive. The node lists them only if there are not too many.
func readMembers(seen map[string]string) (members []string) {
	// The node prints members=many if there are too many, and otherwise the keys m1, m2 and so on.
	for i := 1; seen["members"] == ""; i++ {
		m, ok := seen["m"+strconv.Itoa(i)]
		if !ok {
			break
		}
		members = append(members, volatileNamePart.ReplaceAllString(printed.Printable(m, 120), "*"))
	}
	slices.Sort(members)
	return slices.Compact(members)
}

// readServices returns the services whose data an archive has, as far as the names in it tell; nil if the node hasn't looked.
func readServices(seen map[string]string) []string {
	held, listed := seen["holds"]
	if !listed {
		return nil
	}
	return slices.DeleteFunc(strings.Fields(held), func(s string) bool { return !slices.Contains(archives.Services, s) })
}

// volatileNamePart matches what differs from one export to the next although the
// contents are the same: times, numbers and IDs in names.
var volatileNamePart = regexp.MustCompile(`[0-9a-fA-F-]*[0-9][0-9a-fA-F-]{6,}`)

// missingParts returns the parts that an archive lacks although all recent archives of the same node and kato version have them.
func missingParts(c model.Cluster, a backups.Archive) (parts []string) {
	first := true
	for _, old := range c.History.Earlier {
		usable := old.Verdict == backups.Verified && old.Members != nil && old.Node == a.Node
		sameVersion := c.Version == "" || old.Version == c.Version
		switch {
		case !usable || !sameVersion:
		case first:
			parts = partsNotIn(c, a, old.Members)
			first = false
		default:
			parts = slices.DeleteFunc(parts, func(m string) bool { return !slices.Contains(old.Members, m) })
		}
	}

	return parts
}

// partsNotIn returns the parts of other archives that an archive doesn't have. The data of a service whose role no node has
// any more isn't missed. The node also lists the data in a key, which counts only if there is such a key.
func partsNotIn(c model.Cluster, a backups.Archive, others []string) []string {
	return slices.DeleteFunc(slices.Clone(others), func(m string) bool {
		key, data := strings.CutPrefix(m, "data in ")
		return a.Members == nil || slices.Contains(a.Members, m) || data && !slices.Contains(a.Members, key) || withoutRole(c, m)
	})
}

// withoutRole reports whether a part is the data of a service whose role no node of the cluster has. A node whose roles
// couldn't be read may have it.
func withoutRole(c model.Cluster, part string) bool {
	name, _, _ := strings.Cut(path.Base(part), ".")
	unread := slices.ContainsFunc(c.Nodes, func(n kato.Node) bool { return len(n.Roles) == 0 })
	return len(c.Nodes) > 0 && !unread && slices.Contains(archives.Services, name) && len(c.NodesWith(name)) == 0
}

// noteExport gives a new archive its notes, and the gaps that somebody has accepted for its series.
func noteExport(a *backups.Archive, r model.Request, c model.Cluster, rs model.Results) {
	for _, part := range a.Lacks {
		a.Notes.Add(source.NoPart, part)
	}
	for _, node := range otherFilesystemNodes(r, c) {
		a.Notes.Add(source.OtherNode, node)
	}
	if mode := openMode(rs); mode != "" {
		a.Notes.Add(source.Readable, mode)
	}
	if a.Mount != nil && a.Mount.InMemory() && len(c.CopyTo) == 0 {
		a.Notes.Add(source.InMemory, a.Mount.Point)
	}

	if i := slices.IndexFunc(c.History.Earlier, func(old backups.Archive) bool { return old.Verdict == backups.Verified }); i >= 0 {
		a.AcceptedGaps = c.History.Earlier[i].AcceptedGaps
	}
	a.Notes = a.Notes.MarkIntended(a.AcceptedGaps, func(string) bool { return false })
}

// openMode returns the archive's mode if it lets other users in, which happens on a filesystem that ignores file modes.
func openMode(rs model.Results) string {
	for _, id := range []model.StepID{model.StepPrepare, stepSettle} {
		r, _ := rs.Of(id, "")
		// The mode looks like -rw-------, whose last six characters are the rights of the group and of others.
		if mode := model.KeyValues(r.Output)["mode"]; len(mode) == 10 && mode[4:] != "------" {
			return mode
		}
	}
	return ""
}

// whyFirstExportIsSuspect names the services of which a first archive seems to have no data, or returns "". That is only a guess by the
// names in the archive, and a service that nobody uses has no data.
func whyFirstExportIsSuspect(r model.Request, c model.Cluster, a backups.Archive) string {
	lacks := servicesWithoutData(r, c, a.Services)
	if len(lacks) == 0 || len(comparableHistory(r, c).Sizes) > 0 {
		return ""
	}
	return "It seems to hold no data of " + prose.List(lacks) + ", although the cluster has such roles."
}

// lastVerifiedOn returns the last verified archive of a node whose parts are known.
func lastVerifiedOn(h model.History, node string) (last backups.Archive) {
	i := slices.IndexFunc(h.Earlier, func(a backups.Archive) bool {
		return a.Verdict == backups.Verified && a.Members != nil && a.Node == node
	})
	if i >= 0 {
		last = h.Earlier[i]
	}
	return last
}

// lackingParts returns the parts that the last archive lacked, and those that it had if another version of kato made it.
func lackingParts(c model.Cluster, a backups.Archive) []string {
	last := lastVerifiedOn(c.History, a.Node)
	lacks := partsNotIn(c, a, last.Lacks)
	if c.Version != "" && last.Version != "" && last.Version != c.Version {
		lacks = append(lacks, partsNotIn(c, a, last.Members)...)
	}
	return lacks
}

// servicesWithoutData returns the services that an export covers and whose data the archive doesn't have, as far as the names in it
// tell. memcached keeps none.
func servicesWithoutData(r model.Request, c model.Cluster, holds []string) []string {
	return slices.DeleteFunc(slices.Clone(archives.Services), func(s string) bool {
		onNode := func(n kato.Node) bool { return r.Operation == "export cluster" || n.IP == archives.ExportNode(r, c) }
		return holds == nil || s == "memcached" || slices.Contains(holds, s) || !archives.Covers(r, s) ||
			!slices.ContainsFunc(c.NodesWith(s), onNode)
	})
}

// otherFilesystemNodes returns the other nodes with the filesystem service. kato reads its files with a local shell, so those of one
// node only.
func otherFilesystemNodes(r model.Request, c model.Cluster) (nodes []string) {
	for _, n := range c.NodesWith("filesystem") {
		if r.Operation == "export cluster" && archives.Covers(r, "filesystem") && n.IP != archives.ExportNode(r, c) {
			nodes = append(nodes, n.IP)
		}
	}
	return nodes
}
