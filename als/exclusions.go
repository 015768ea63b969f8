package als

import "alsbot/als/internal/ops/system"

// ExclusionProbes returns the reads that ExclusionFindings needs. It returns none for a cluster without os.exclude.
func ExclusionProbes(c Cluster) []Step { return system.ExclusionProbes(c) }

// ExclusionFindings warns of each pattern of os.exclude that matches no installed package, or that no node could be asked.
func ExclusionFindings(c Cluster, rs Results) []Finding { return system.ExclusionFindings(c, rs) }
