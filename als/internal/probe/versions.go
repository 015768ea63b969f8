package probe

import (
	"alsbot/als/internal/kernel"
)

var (
	UpgradeID      = kernel.StepID{Key: "upgrade-progress", Label: "read the upgrade's progress"}
	UpgradeAfterID = kernel.StepID{Key: "upgrade-progress-after", Label: "read the upgrade's progress again"}
)

// NodeVersionID returns the ID of the step that reads one node's version.
func NodeVersionID(id kernel.StepID, ip string) kernel.StepID {
	return id.For(ip, " of "+kernel.NodeName(ip))
}

var (
	VersionID      = kernel.StepID{Key: "version", Label: "read the version"}
	VersionAfterID = kernel.StepID{Key: "version-after", Label: "read the version again"}
)
