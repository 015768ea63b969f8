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

// ReadSpace returns a node's disk with the series of the last backup there. It has no series before the first backup.
func ReadSpace(c model.Cluster, res model.Result) (d Disk, isKnown bool) {
	seen := model.KeyValues(res.Output)
	free, err := strconv.ParseInt(seen["free"], 10, 64)
	d = Disk{Name: model.NodeName(res.Node), UsableSpace: free}

	// The groups are a file's size, its series, and its run or time.
	form := `^file=(\d+) (helion-export-` + regexp.QuoteMeta(c.Name) + `)-(\d{8}T\d{6}Z)\.tgz$`
	if c.IsHosts() {
		form = `^file=(\d+) (` + regexp.QuoteMeta(res.Node) + `-.*-[0-9a-f]{8})-([a-z0-9]{10})\.[a-z.]+$`
		d.UsableSpace -= reservedSpaceOf(prose.ParseBytes(seen["total"]))
	}

	files := regexp.MustCompile("(?m)"+form).FindAllStringSubmatch(string(res.Output), -1)
	isCurrent := map[string]bool{}
	for _, m := range files {
		if m[3] == files[0][3] {
			isCurrent[m[2]] = true
			d.Series = append(d.Series, Series{Size: prose.ParseBytes(m[1]), IsTree: c.IsHosts() && strings.HasSuffix(m[0], ".tgz")})
		}
		if isCurrent[m[2]] {
			d.UsableSpace += prose.ParseBytes(m[1])
		}
	}

	return d, err == nil && res.OK()
}

// WeighProbes returns a probe for each of a host's sources with paths. The size of a database says too little about its dump.
func WeighProbes(c model.Cluster, host string) (probes []model.Step) {
	n, _ := c.Node(host)
	for _, s := range c.Sources {
		if s.Kind != source.Paths || s.Incremental || !s.IsOn(host, n.Roles) {
			continue
		}
		args := []string{"--exclude=" + c.BackupDir}
		for _, pattern := range s.Exclude {
			args = append(args, "--exclude="+strings.TrimSuffix(pattern, "/"))
		}
		probes = append(probes, probeWeigh.Probe(host, weighScript.Command(append(args, s.Names...)...)).Tolerated())
	}

	return probes
}

// ReadWeight returns the series that one of those probes has measured.
func ReadWeight(res model.Result) Series {
	return Series{Size: prose.ParseBytes(model.KeyValues(res.Output)["size"]), IsEstimate: true, IsTree: true}
}
