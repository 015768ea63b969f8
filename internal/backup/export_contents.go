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
	if warning := kato.WhyExportIsSuspect(r.Output, r.Exit); warning != "" {
		return fmt.Sprintf("%s (status %d)", warning, r.Exit)
	}
	return ""
}

// readMembers returns the outline of a new archive: the first two components of its paths, sorted, with times and IDs replaced by "*".
// Later exports are compared with it. seen is what the node printed about the archive. The result is nil if there were too many paths.
func readMembers(seen map[string]string) (members []string) {
	// The node prints members=many if there are too many, and otherwise the keys m1, m2 and so on.
	if seen["members"] != "" {
		return nil
	}

	for i := 1; ; i++ {
		member, ok := seen["m"+strconv.Itoa(i)]
		if !ok {
			break
		}
		members = append(members, volatileNamePart.ReplaceAllString(printed.Printable(member, 120), "*"))
	}

	slices.Sort(members)
	return slices.Compact(members)
}

// readServices returns the services whose data an archive contains, judged by the file names in it. The result is nil only if the node
// didn't inspect the names.
func readServices(seen map[string]string) []string {
	names, isListed := seen["holds"]
	if !isListed {
		return nil
	}

	services := []string{}
	for name := range strings.FieldsSeq(names) {
		if slices.Contains(archives.Services, name) {
			services = append(services, name)
		}
	}
	return services
}

// volatileNamePart matches what differs from one export to the next although the
// contents are the same: times, numbers and IDs in names.
var volatileNamePart = regexp.MustCompile(`[0-9a-fA-F-]*[0-9][0-9a-fA-F-]{6,}`)

// missingParts returns the files and folders, such as a database's dump, that a new archive lacks although all recent ones contain them.
// Only verified archives of the same node and kato version are compared.
func missingParts(c model.Cluster, archive backups.Archive) (parts []string) {
	isFirst := true
	for _, old := range c.History.Earlier {
		isSameVersion := c.Version == "" || old.Version == c.Version
		if !isReferenceFor(old, archive.Node) || !isSameVersion {
			continue
		}

		if isFirst {
			parts = partsNotIn(c, archive, old.Members)
			isFirst = false
			continue
		}
		// A part that this earlier archive lacked too isn't expected.
		parts = slices.DeleteFunc(parts, func(part string) bool { return !slices.Contains(old.Members, part) })
	}

	return parts
}

// isReferenceFor reports whether the parts of a node's new export can be compared with those of an earlier archive.
func isReferenceFor(earlier backups.Archive, node string) bool {
	return earlier.Verdict == backups.Verified && earlier.Members != nil && earlier.Node == node
}

// partsNotIn returns those of the expected files and folders that an archive lacks. It returns none if its contents are unknown.
// The data of a service, such as MySQL, doesn't count as lacking if no node runs that service any more.
func partsNotIn(c model.Cluster, archive backups.Archive, expected []string) (lacking []string) {
	if archive.Members == nil {
		return nil
	}

	for _, part := range expected {
		if slices.Contains(archive.Members, part) || isDataOfAbsentRole(c, part) {
			continue
		}

		// For a key file that isn't empty, the node also lists "data in FILE". If the file itself is missing, it is reported only once.
		keyFile, isKeyData := strings.CutPrefix(part, "data in ")
		if isKeyData && !slices.Contains(archive.Members, keyFile) {
			continue
		}
		lacking = append(lacking, part)
	}

	return lacking
}

// isDataOfAbsentRole reports whether a path in an archive is named after a service, such as mysql, that no node of the cluster runs.
// It reports false if the roles of a node couldn't be read, because that node may run the service.
func isDataOfAbsentRole(c model.Cluster, part string) bool {
	hasUnknownRoles := func(node kato.Node) bool { return len(node.Roles) == 0 }
	if len(c.Nodes) == 0 || slices.ContainsFunc(c.Nodes, hasUnknownRoles) {
		return false
	}

	service, _, _ := strings.Cut(path.Base(part), ".")
	return slices.Contains(archives.Services, service) && len(c.NodesWith(service)) == 0
}

// noteExport records on a new archive what people should know about it: which data it lacks, whether other users can read it, and
// whether a reboot would erase it. Missing data that somebody accepted for earlier exports is marked as intended.
func noteExport(archive *backups.Archive, r model.Request, c model.Cluster, rs model.Results) {
	for _, part := range archive.Lacks {
		archive.Notes.Add(source.NoPart, part)
	}
	for _, node := range otherFilesystemNodes(r, c) {
		archive.Notes.Add(source.OtherNode, node)
	}
	if mode := openMode(rs); mode != "" {
		archive.Notes.Add(source.Readable, mode)
	}
	isInMemory := archive.Mount != nil && archive.Mount.InMemory()
	if isInMemory && len(c.CopyTo) == 0 {
		archive.Notes.Add(source.InMemory, archive.Mount.Point)
	}

	// The accepted gaps are inherited from the newest verified archive.
	for _, old := range c.History.Earlier {
		if old.Verdict == backups.Verified {
			archive.AcceptedGaps = old.AcceptedGaps
			break
		}
	}
	archive.Notes = archive.Notes.MarkIntended(archive.AcceptedGaps, func(string) bool { return false })
}

// openMode returns the archive's mode if other users have access, which happens on a filesystem that ignores file modes. Otherwise it
// returns "".
func openMode(rs model.Results) string {
	for _, id := range []model.StepID{model.StepPrepare, stepSettle} {
		result, _ := rs.Of(id, "")
		// In a mode such as -rw-------, the last six characters are the rights of the group and of others.
		if mode := model.KeyValues(result.Output)["mode"]; len(mode) == 10 && mode[4:] != "------" {
			return mode
		}
	}
	return ""
}

// whyFirstExportIsSuspect returns a sentence that names the services of which a first archive seems to contain no data. It returns ""
// if there are none, or if there are earlier archives to compare with.
// This is only a guess from the file names in the archive: a service that nobody uses has no data.
func whyFirstExportIsSuspect(r model.Request, c model.Cluster, a backups.Archive) string {
	lacks := servicesWithoutData(r, c, a.Services)
	if len(lacks) == 0 || len(comparableHistory(r, c).Sizes) > 0 {
		return ""
	}
	return "It seems to hold no data of " + prose.List(lacks) + ", although the cluster has such roles."
}

// lastComparableArchive returns a node's last verified archive whose contents are known, or the zero Archive if there is none.
func lastComparableArchive(history model.History, node string) backups.Archive {
	for _, archive := range history.Earlier {
		if isReferenceFor(archive, node) {
			return archive
		}
	}
	return backups.Archive{}
}

// lackingParts returns the files and folders that exports have lost through a change of kato's version, to be stored in Archive.Lacks.
// These are the ones that the last verified archive already lacked and that are still missing. If another version of kato made that
// archive, the result also has those that disappeared with the new version.
func lackingParts(c model.Cluster, archive backups.Archive) []string {
	last := lastComparableArchive(c.History, archive.Node)
	lacks := partsNotIn(c, archive, last.Lacks)

	areVersionsKnown := c.Version != "" && last.Version != ""
	if areVersionsKnown && last.Version != c.Version {
		lacks = append(lacks, partsNotIn(c, archive, last.Members)...)
	}
	return lacks
}

// servicesWithoutData returns the services that an export covers, but whose data its archive doesn't contain.
// archived lists the services whose data the archive contains. If it is nil, the contents are unknown, and the result is empty.
func servicesWithoutData(r model.Request, c model.Cluster, archived []string) (services []string) {
	if archived == nil {
		return nil
	}

	isExported := func(node kato.Node) bool {
		return r.Operation == "export cluster" || node.IP == archives.ExportNode(r, c)
	}
	for _, service := range archives.Services {
		// memcached stores no data.
		if service == "memcached" || slices.Contains(archived, service) {
			continue
		}
		if archives.Covers(r, service) && slices.ContainsFunc(c.NodesWith(service), isExported) {
			services = append(services, service)
		}
	}

	return services
}

// otherFilesystemNodes returns the nodes with the filesystem service whose files an export of the cluster misses. kato reads those
// files with a local shell, so it gets only the files of the node on which it runs.
func otherFilesystemNodes(r model.Request, c model.Cluster) (nodes []string) {
	if r.Operation != "export cluster" || !archives.Covers(r, "filesystem") {
		return nil
	}

	for _, node := range c.NodesWith("filesystem") {
		if node.IP != archives.ExportNode(r, c) {
			nodes = append(nodes, node.IP)
		}
	}
	return nodes
}
