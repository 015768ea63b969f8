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

// The name that alsbot gives to an archive has the time at which its export starts. That time is only known at the start, so
// the name can change between the plan that people see and the plan that runs.

// archiveName returns the name of an export without FILE. With unique, the name has the run's ID too.
func archiveName(c model.Cluster, unique bool) string {
	name := c.Name
	if unique {
		name += "-" + c.Run
	}
	return fmt.Sprintf("helion-export-%s-%s.tgz", name, cmp.Or(c.Starts, c.Asked).UTC().Format(archives.ExportTime))
}

// timedName matches a path that ends in such a name. Its group is the name without the extension, with which the names of
// a suspect archive and of a file that is kept aside begin too.
var timedName = regexp.MustCompile(`/(helion-export-[a-z0-9._-]+-\d{8}T\d{6}Z)(?:-` + backups.BeforeRestore + `)?\.tgz$`)

// withArchiveNameOf returns an export's plan with the archive's name of a later plan for the same request, so that the time in
// the name is no difference between them. A plan whose request names the file is returned as it is.
func withArchiveNameOf(p, later model.Plan) model.Plan { return withTimedName("archive", p, later) }

// withTimedName is withArchiveNameOf for the archive whose path is the fact with a key.
func withTimedName(key string, p, later model.Plan) model.Plan {
	was := timedName.FindStringSubmatch(p.FactByKey(key).Value)
	is := timedName.FindStringSubmatch(later.FactByKey(key).Value)
	if was == nil || is == nil || was[1] == is[1] {
		return p
	}

	var renamed model.Plan // The name stands in facts, steps, hooks and wants.
	raw, err := json.Marshal(p)
	if err != nil || json.Unmarshal(bytes.ReplaceAll(raw, []byte(was[1]), []byte(is[1])), &renamed) != nil {
		// Without the new name the plans differ, so nothing runs.
		return p
	}
	return renamed
}
