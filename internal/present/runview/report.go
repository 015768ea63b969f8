package runview

import (
	"alsbot/internal/model"
	"alsbot/internal/ops/ospatch"
)

// ReportForPipes returns the report that scripts read. It is that for people, except that `os status` names each binary package.
func ReportForPipes(v model.Verdict, operation string) string {
	if operation == ospatch.Status.Name {
		return v.Report
	}
	return model.ReportForPeople(v)
}
