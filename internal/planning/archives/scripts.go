package archives

import (
	_ "embed" // The directive go:embed needs this import.
)

//go:embed node/backups_probe.sh
var backupsProbe string

// SendScript writes a file of a node to standard output.
//
//go:embed node/backups_send.sh
var SendScript string

// PruneScript deletes files on a node, if they are still the recorded ones.
//
//go:embed node/backups_prune.sh
var PruneScript string

//go:embed node/backups_put.sh
var backupsPut string

//go:embed node/backups_put_probe.sh
var backupsPutProbe string

// TargetScript inspects the directory and the path to which an archive is to go.
//
//go:embed node/export_probe.sh
var TargetScript string

// PrepareScript creates the temporary directory in which an archive is written.
//
//go:embed node/export_prepare.sh
var PrepareScript string

// ReadScript has the shell functions that read an archive to its end.
//
//go:embed node/archive_read.sh
var ReadScript string

// CleanScript removes the temporary directory that PrepareScript has created.
//
//go:embed node/export_clean.sh
var CleanScript string

// InspectScript inspects an archive before an import.
//
//go:embed node/import_probe.sh
var InspectScript string

//go:embed node/import_same.sh
var importSame string

// FileScript prints the size and the SHA-256 of a file that a hook or a procedure has produced.
//
//go:embed node/file_read.sh
var FileScript string
