package app

import (
	"context"
	"strings"

	"alsbot/app/directread"
	"alsbot/internal/backup"
	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/capacity"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/model"
)

// freeSpace warns if retention won't fit on the nodes of a cluster, or in its directories of copies.
func (c *checker) freeSpace(ctx context.Context, r directread.Reader, cluster model.Cluster) {
	cluster.BackupDir = r.Cluster.Backup.Directory
	nodes := backupDisks(ctx, r, cluster)
	var series []capacity.Series
	for _, d := range nodes {
		series = append(series, d.Series...)
	}

	if len(series) == 0 {
		return
	}

	var directories []capacity.Disk
	for _, where := range r.Cluster.Backup.Fetch {
		space, isKnown := offsite.SpaceOf(ctx, where)
		d := capacity.Disk{Name: where, UsableSpace: space.Free - backup.ReservedSpace, Series: series}
		for name, size := range space.Files {
			if strings.HasPrefix(name, "alsbot-backup-"+cluster.Name+"-") || strings.HasPrefix(name, "helion-export-"+cluster.Name+"-") {
				d.UsableSpace += size
			}
		}
		if isKnown {
			directories = append(directories, d)
		}
	}

	c.warnAbout(cluster, capacity.Findings(r.Cluster.Backup, nodes, directories))
}

// backupDisks reads the disks of the nodes that make backups. Other checks report a node that doesn't answer.
func backupDisks(ctx context.Context, r directread.Reader, cluster model.Cluster) (disks []capacity.Disk) {
	var probes, weighings []model.Step
	if !cluster.IsHosts() {
		probes = append(probes, capacity.SpaceProbe(cluster, archives.ExportNode(model.Request{}, cluster)))
	} else if len(cluster.Sources) > 0 {
		for _, host := range cluster.NodeNames() {
			probes = append(probes, capacity.SpaceProbe(cluster, host))
		}
	}

	results, _ := r.Probe(ctx, cluster, probes)
	index := map[string]int{}
	for _, res := range results {
		d, isKnown := capacity.ReadSpace(cluster, res)
		if !isKnown {
			continue
		}
		index[res.Node] = len(disks)
		disks = append(disks, d)
		if len(d.Series) == 0 {
			weighings = append(weighings, capacity.WeighProbes(cluster, res.Node)...)
		}
	}

	results, _ = r.Probe(ctx, cluster, weighings)
	for _, res := range results {
		d := &disks[index[res.Node]]
		d.Series = append(d.Series, capacity.ReadWeight(res))
	}

	return disks
}
