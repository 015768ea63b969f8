package backup

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
)

// The name that alsbot gives to an archive contains the time at which its export starts. That time is only known at the start, so
// the name can change between the plan that people see and the plan that runs.

// archiveName returns the name of an export without FILE. With withRunID, the name also contains the run's ID, which makes it unique.
func archiveName(c model.Cluster, withRunID bool) string {
	name := c.Name
	if withRunID {
		name += "-" + c.Run
	}
	return fmt.Sprintf("helion-export-%s-%s.tgz", name, cmp.Or(c.Starts, c.Asked).UTC().Format(archives.ExportTime))
}

// timedName matches a path that ends in a name from archiveName. Its group is the name without the extension. The name of a suspect
// archive, and that of a file that is kept aside, also begin with that group.
var timedName = regexp.MustCompile(`/(helion-export-[a-z0-9._-]+-\d{8}T\d{6}Z)(?:-` + backups.BeforeRestore + `)?\.tgz$`)

// withArchiveNameOf updates the plan of an export that approvers saw with the file name from a newer plan of the same request.
// So a changed start time in the name needs no new approval. A plan whose request names the file is returned as it is.
func withArchiveNameOf(p, later model.Plan) model.Plan { return withTimedName("archive", p, later) }

// withTimedName returns the plan p with its archive renamed as in later, a newer plan of the same request. The name contains the start
// time, and a change of that time must not make the plans differ, which would need a new approval.
// factKey is the key of the fact that contains the archive's path. p is returned as it is if one of the paths has no name with a time.
func withTimedName(factKey string, p, later model.Plan) model.Plan {
	oldMatch := timedName.FindStringSubmatch(p.FactByKey(factKey).Value)
	newMatch := timedName.FindStringSubmatch(later.FactByKey(factKey).Value)
	if oldMatch == nil || newMatch == nil {
		return p
	}
	oldName, newName := oldMatch[1], newMatch[1]
	if oldName == newName {
		return p
	}

	// The name occurs in facts, steps, hooks and desired states, so it is replaced in the plan's JSON.
	// After an error, the plan keeps the old name. The two plans then differ, so nothing runs.
	encoded, err := json.Marshal(p)
	if err != nil {
		return p
	}
	encoded = bytes.ReplaceAll(encoded, []byte(oldName), []byte(newName))

	var renamed model.Plan
	if err := json.Unmarshal(encoded, &renamed); err != nil {
		return p
	}
	return renamed
}
