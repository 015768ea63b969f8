package archives

import (
	_ "embed" // The directive go:embed needs this import.

	"alsbot/internal/nodescript"
)

var backupsProbe = nodescript.Load("archive/backups_probe.sh")

// SendScript writes a file of a node to standard output.
var SendScript = nodescript.Load("archive/backups_send.sh")

// PruneScript deletes files on a node, if they are still the recorded ones.
var PruneScript = nodescript.Load("archive/backups_prune.sh")

var backupsPut = nodescript.Load("archive/backups_put.sh")

var backupsPutProbe = nodescript.Load("archive/backups_put_probe.sh")

// TargetScript inspects the directory and the path to which an archive is to go.
var TargetScript = nodescript.Load("archive/export_probe.sh")

// PrepareScript creates the temporary directory in which an archive is written.
var PrepareScript = nodescript.Load("archive/export_prepare.sh")

// CleanScript removes the temporary directory that PrepareScript created.
var CleanScript = nodescript.Load("archive/export_clean.sh")

// InspectScript inspects an archive before an import.
var InspectScript = nodescript.Load("archive/import_probe.sh")

var importSame = nodescript.Load("archive/import_same.sh")

// FileScript prints the size and the SHA-256 of a file that a hook or a procedure produced.
var FileScript = nodescript.Load("archive/file_read.sh")
