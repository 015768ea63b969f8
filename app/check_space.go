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

// checkFreeSpace warns if the backups that retention keeps won't fit on the nodes of a cluster, or in its directories of copies.
func (c *checker) checkFreeSpace(ctx context.Context, reader directread.Reader, cluster model.Cluster) {
	cluster.BackupDir = reader.Cluster.Backup.Directory
	nodeDisks := backupDisks(ctx, reader, cluster)
	// A series is all backups of the same data, such as one database on one host. Without any, there is no size to predict.
	var series []capacity.Series
	for _, d := range nodeDisks {
		series = append(series, d.Series...)
	}

	if len(series) == 0 {
		return
	}

	var directories []capacity.Disk
	for _, location := range reader.Cluster.Backup.Fetch {
		space, isKnown := offsite.SpaceOf(ctx, location)
		if !isKnown {
			continue
		}

		// The space that the cluster's present copies take is available for its future copies.
		disk := capacity.Disk{Name: location, UsableSpace: space.Free - backup.ReservedSpace, Series: series}
		for name, size := range space.Files {
			if strings.HasPrefix(name, "alsbot-backup-"+cluster.Name+"-") || strings.HasPrefix(name, "helion-export-"+cluster.Name+"-") {
				disk.UsableSpace += size
			}
		}
		directories = append(directories, disk)
	}

	c.warnAbout(cluster, capacity.Findings(reader.Cluster.Backup, nodeDisks, directories))
}

// backupDisks returns, for each node that makes backups, its free space and the size of each series of backups, such as those of one
// database. It leaves out a node that doesn't answer, which other checks report.
func backupDisks(ctx context.Context, reader directread.Reader, cluster model.Cluster) (disks []capacity.Disk) {
	var spaceProbes, sizeProbes []model.Step
	// On ALS, one node makes all backups. On plain hosts, each host makes its own, if the config names data to back up.
	if !cluster.IsHosts() {
		spaceProbes = append(spaceProbes, capacity.SpaceProbe(cluster, archives.ExportNode(model.Request{}, cluster)))
	} else if len(cluster.Sources) > 0 {
		for _, host := range cluster.NodeNames() {
			spaceProbes = append(spaceProbes, capacity.SpaceProbe(cluster, host))
		}
	}

	results, _ := reader.Probe(ctx, cluster, spaceProbes)
	diskIndex := map[string]int{}
	for _, res := range results {
		disk, isKnown := capacity.ReadSpace(cluster, res)
		if !isKnown {
			continue
		}
		diskIndex[res.Node] = len(disks)
		disks = append(disks, disk)
		if len(disk.Series) == 0 { // The node has no backups yet, so their size is estimated from its data.
			sizeProbes = append(sizeProbes, capacity.WeighProbes(cluster, res.Node)...)
		}
	}

	results, _ = reader.Probe(ctx, cluster, sizeProbes)
	for _, res := range results {
		disk := &disks[diskIndex[res.Node]]
		disk.Series = append(disk.Series, capacity.ReadWeight(res))
	}

	return disks
}
