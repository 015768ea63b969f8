package capacity

import (
	"regexp"
	"strconv"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/text/prose"
)

// This file makes the forecast from the nodes alone, because `alsbot check` can't read the store of a running alsbot.

var (
	spaceScript = nodescript.Load("archive/room.sh")
	weighScript = nodescript.Load("archive/weigh.sh")

	probeSpace = model.StepID{Key: "room", Label: "measure the backup directory"}
	probeWeigh = model.StepID{Key: "weigh", Label: "measure the paths of a source"}
)

// SpaceProbe returns the probe whose result ReadSpace reads.
func SpaceProbe(c model.Cluster, node string) model.Step {
	return probeSpace.Probe(node, spaceScript.Command(c.BackupDir)).Tolerated()
}

// ReadSpace reads a node's report of the free space and the files in its backup directory. It returns the space that backups may take,
// and the size of each file of the last backup. Each such file stands for a series, such as the dumps of one database, which is
// recognized by the file's name. The disk has no series before the first backup.
func ReadSpace(c model.Cluster, result model.Result) (disk Disk, isKnown bool) {
	seen := model.KeyValues(result.Output)
	free, err := strconv.ParseInt(seen["free"], 10, 64)
	isKnown = err == nil && result.OK()
	disk = Disk{Name: model.NodeName(result.Node), UsableSpace: free}

	// The groups are a file's size, its series, and its run or time.
	pattern := `^file=(\d+) (helion-export-` + regexp.QuoteMeta(c.Name) + `)-(\d{8}T\d{6}Z)\.tgz$`
	if c.IsHosts() {
		pattern = `^file=(\d+) (` + regexp.QuoteMeta(result.Node) + `-.*-[0-9a-f]{8})-([a-z0-9]{10})\.[a-z.]+$`
		disk.UsableSpace -= reservedSpaceOf(prose.ParseBytes(seen["total"]))
	}

	// The probe lists the newest file first, so the first match belongs to the last backup.
	matches := regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(string(result.Output), -1)
	isCurrent := map[string]bool{} // by series
	for _, match := range matches {
		size := prose.ParseBytes(match[1])
		series := match[2]
		isOfLastBackup := match[3] == matches[0][3]
		if isOfLastBackup {
			isCurrent[series] = true
			disk.Series = append(disk.Series, Series{Size: size, IsTree: c.IsHosts() && source.IsArchiveName(match[0])})
		}
		// Retention replaces these files over time, so their space is usable too.
		if isCurrent[series] {
			disk.UsableSpace += size
		}
	}

	return disk, isKnown
}

// WeighProbes returns a probe that measures each of a host's sources with paths, unless restic takes that source. Databases aren't
// measured, because the size of a database says too little about its dump.
func WeighProbes(c model.Cluster, host string) (probes []model.Step) {
	node, _ := c.Node(host)
	for _, src := range c.Sources {
		isArchiveOfPaths := src.Kind == source.Paths && !src.Incremental
		if !isArchiveOfPaths || !src.IsOn(host, node.Roles) {
			continue
		}

		args := []string{"--exclude=" + c.BackupDir}
		for _, pattern := range src.Exclude {
			args = append(args, "--exclude="+strings.TrimSuffix(pattern, "/"))
		}
		args = append(args, src.Names...)
		probes = append(probes, probeWeigh.Probe(host, weighScript.Command(args...)).Tolerated())
	}

	return probes
}

// ReadWeight returns the estimate of a series from the result of one of WeighProbes.
func ReadWeight(result model.Result) Series {
	return Series{Size: prose.ParseBytes(model.KeyValues(result.Output)["size"]), IsEstimate: true, IsTree: true}
}
