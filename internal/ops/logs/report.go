// Package logs contains the operations that collect evidence about a problem: the end of a role's log, and kato's report for
// support.
package logs

import (
	_ "embed" // The directive go:embed needs this import.
	"fmt"
	"path"
	"strconv"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/planning/probe"
	"alsbot/internal/text/prose"
)

const (
	familySupport = "support"
	// maxReportSize limits the size of a report that is posted, in bytes.
	maxReportSize = 50 << 20
)

var stepReport = model.StepID{Key: "report", Label: "make the report"}

var reportMake = nodescript.Load("als/report_make.sh")

const reportCaution = "The report is a .tgz file with logs and configuration. " +
	"It can contain passwords, so you need operator access, and should share it with care."

// Report is the operation `report`, which makes kato's report for support and sends it to the requester.
var Report = model.Operation{
	Name: "report", Family: familySupport, Effect: model.FixedEffect(model.Read), Private: true, Survey: true,
	Summary: "create kato's support report for the cluster or for one node",
	Listing: model.HelpListing{Topic: model.TopicCheck, Rank: 130, Text: "make a report for support"},
	Detail: reportCaution + "\n" +
		"alsbot sends you the file by direct message, and then removes it from the core. " +
		"If Slack doesn't accept the file, alsbot keeps it on the alsbot host. A report over 50 MiB stays on the core.",
	Cautions: []string{reportCaution},
	Example:  "report --node 10.0.0.12 @prod",
	Flags:    model.NodeFlag("only this node"),
	Plan: func(r model.Request, c model.Cluster, _ model.Results) (model.Plan, error) {
		if err := c.RequireNode(r.Flag(model.FlagNode)); err != nil {
			return model.Plan{}, err
		}

		argv := c.KatoArgv("report", "--cluster")
		if r.Has(model.FlagNode) {
			argv = c.KatoArgv("report", "--node", r.Flag(model.FlagNode))
		}

		return model.NewReadPlan(r, stepReport.Step(model.Core, reportMake.Command(argv...)).WithLimit(time.Hour)), nil
	},
	Judge: judgeReport,
}

// judgeReport checks the report that report_make.sh describes in its key=value lines. If the report is intact and not too large, the
// verdict names it as a file to send to the requester.
func judgeReport(_ model.Request, c model.Cluster, _ model.Plan, rs model.Results) model.Verdict {
	res, _ := rs.Of(stepReport, "")
	values := model.KeyValues(res.Output)
	file := values["file"]
	size, err := strconv.ParseInt(values["size"], 10, 64)

	hasSize := err == nil && size > 0
	hasPath := model.CheckPath("the report", model.KindPath, file) == nil
	hasChecksum := model.SHA256Pattern.MatchString(values["sha256"])
	if !hasSize || !hasPath || !hasChecksum {
		if f, failed := failure.Why(res, failure.CleanExit); failed {
			return probe.UnreadVerdict(f.Finding)
		}
		return model.Verdict{Outcome: model.Failed, Summary: "kato ended, but alsbot found no new report.", Next: model.ReadOutput}
	}

	v := model.Verdict{
		Outcome: model.Succeeded,
		Summary: fmt.Sprintf("The report is %s on the core, %s.", file, prose.Size(size)),
		Report:  prose.Table([][]string{{"file", file}, {"size", prose.Size(size)}, {"sha256", values["sha256"]}}),
	}

	complaint := kato.Complaint(res.Output)
	if res.Exit != 0 {
		v.Concern = true
		v.Summary += fmt.Sprintf(" kato ended with status %d, so it may be incomplete.", res.Exit)
	} else if complaint != "" {
		v.Concern = true
		v.Summary += " kato said " + complaint + ", so it may be incomplete."
	}

	switch {
	// The script prints sound=yes if gzip can read the report.
	case values["sound"] != "yes":
		v.Outcome = model.Failed
		v.Summary = "The report " + file + " is damaged: gzip can't read it."
		v.Next = model.Advise("Try again.")
	case size > maxReportSize:
		v.Next = model.Advise("It stays there because it is larger than %s. Copy it with scp, then remove it.", prose.Size(maxReportSize))
	default:
		v.Summary += " alsbot will send it to the requester by direct message, then remove it from the core."
		v.File = reportFile(c, values, size)
	}

	return v
}

// reportFile describes the report on the core, with the commands that send it and then remove it. values contains the key=value lines
// of report_make.sh, and size is in bytes.
func reportFile(c model.Cluster, values map[string]string, size int64) *model.File {
	const (
		fromFirstByte = "1"
		noneMustStay  = "0" // The script can first check files that have to stay, and takes their number.
	)

	file := values["file"]
	return &model.File{
		Name: "report-" + c.Name + "-" + c.Run + ".tgz", Place: file + " on the core", Node: model.Core, Size: size,
		SHA256: values["sha256"],
		Send:   archives.SendScript.Command(file, values["size"], fromFirstByte),
		Remove: archives.PruneScript.Command(path.Dir(file), noneMustStay, file, values["size"], values["sha256"]),
	}
}
