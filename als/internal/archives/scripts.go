package archives

import (
	_ "embed" // the scripts that run on a node
)

//go:embed node/backups_probe.sh
var backupsProbe string

//go:embed node/backups_send.sh
var SendScript string

//go:embed node/backups_prune.sh
var PruneScript string

//go:embed node/backups_put.sh
var backupsPut string

//go:embed node/backups_put_probe.sh
var backupsPutProbe string

//go:embed node/export_probe.sh
var TargetScript string

//go:embed node/export_prepare.sh
var PrepareScript string

// ReadScript has the shell functions that read an archive to its end.
//
//go:embed node/archive_read.sh
var ReadScript string

//go:embed node/export_clean.sh
var CleanScript string

//go:embed node/import_probe.sh
var InspectScript string

//go:embed node/import_same.sh
var importSame string

//go:embed node/file_read.sh
var FileScript string
