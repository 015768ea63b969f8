// Package support has the operations that collect evidence about a problem: the end of a role's log, and kato's report for
// support.
package support

import (
	_ "embed" // The directive go:embed needs this import.
	"fmt"
	"path"
	"strconv"
	"time"

	"alsbot/als/internal/archives"
	"alsbot/als/internal/failure"
	"alsbot/als/internal/kernel"
	"alsbot/als/internal/probe"
	"alsbot/als/internal/prose"
	"alsbot/als/kato"
)

const (
	familySupport = "support"
	// maxReportSize limits the size of a report that is posted, in bytes.
	maxReportSize = 50 << 20
)

var stepReport = kernel.StepID{Key: "report", Label: "make the report"}

//go:embed node/report_make.sh
var reportMake string

// Report is the operation `report`, which makes kato's report for support and sends it to the requester.
var Report = kernel.Operation{
	Name: "report", Family: familySupport, Effect: kernel.FixedEffect(kernel.Read), Private: true, Survey: true,
	Summary: "make kato's report of the cluster, or of one node, for support",
	Listing: kernel.Listing{Topic: kernel.TopicCheck, Rank: 130, Text: "make a report for support"},
	Detail: "It is a .tgz of logs and configuration. alsbot sends it by direct message to the requester, who must be an operator, " +
		"or keeps it on its host if Slack doesn't take it. Then it removes it from the core. A report over 50 MiB stays there.\n" +
		"It can contain passwords, so share it with care.",
	Example: "report --node 10.0.0.12 @prod",
	Flags:   kernel.NodeFlag("of this node only"),
	Plan: func(r kernel.Request, c kernel.Cluster, _ kernel.Results) (kernel.Plan, error) {
		if err := c.RequireNode(r.Flag(kernel.FlagNode)); err != nil {
			return kernel.Plan{}, err
		}
		argv := c.KatoArgv("report", "--cluster")
		if r.Has(kernel.FlagNode) {
			argv = c.KatoArgv("report", "--node", r.Flag(kernel.FlagNode))
		}
		return kernel.NewReadPlan(r, stepReport.Step(kernel.Core, kernel.Script(reportMake, "alsbot-report", argv...)).WithLimit(time.Hour)), nil
	},
	Judge: judgeReport,
}

func judgeReport(_ kernel.Request, c kernel.Cluster, _ kernel.Plan, rs kernel.Results) kernel.Verdict {
	r, _ := rs.Of(stepReport, "")
	seen := kernel.KeyValues(r.Output)
	bytes, err := strconv.ParseInt(seen["size"], 10, 64)
	if err != nil || bytes <= 0 || kernel.CheckPath("the report", kernel.KindPath, seen["file"]) != nil ||
		!kernel.SHA256Pattern.MatchString(seen["sha256"]) {
		if f, bad := failure.Why(r, failure.CleanExit); bad {
			return probe.UnreadVerdict(f.Finding)
		}
		return kernel.Verdict{Outcome: kernel.Failed, Summary: "kato ended, but alsbot found no new report.", Next: kernel.ReadOutput}
	}
	v := kernel.Verdict{Outcome: kernel.Succeeded, Summary: fmt.Sprintf("The report is %s on the core, %s.", seen["file"], prose.Size(bytes)),
		Report: prose.Table([][]string{{"file", seen["file"]}, {"size", prose.Size(bytes)}, {"sha256", seen["sha256"]}})}
	if said := kato.Complaint(r.Output); r.Exit != 0 {
		v.Concern = true
		v.Summary += fmt.Sprintf(" kato ended with status %d, so it may be incomplete.", r.Exit)
	} else if said != "" {
		v.Concern = true
		v.Summary += " kato said " + said + ", so it may be incomplete."
	}
	switch {
	case seen["sound"] != "yes":
		v.Outcome, v.Summary, v.Next = kernel.Failed, "The report "+seen["file"]+" is damaged: gzip can't read it.", kernel.Advise("Try again.")
	case bytes > maxReportSize:
		v.Next = kernel.Advise("It stays there because it is larger than %s. Copy it with scp, then remove it.", prose.Size(maxReportSize))
	default:
		v.Summary += " alsbot will send it to the requester by direct message, then remove it from the core."
		v.File = reportFile(c, seen, bytes)
	}
	return v
}

func reportFile(c kernel.Cluster, seen map[string]string, bytes int64) *kernel.File {
	file := seen["file"]
	return &kernel.File{
		Name: "report-" + c.Name + "-" + c.Run + ".tgz", Place: file + " on the core", Node: kernel.Core, Size: bytes, SHA256: seen["sha256"],
		Send:   kernel.Script(archives.SendScript, "alsbot-send", file, seen["size"], "1"),
		Remove: kernel.Script(archives.PruneScript, "alsbot-remove", path.Dir(file), "0", file, seen["size"], seen["sha256"]),
	}
}
