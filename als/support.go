package als

import (
	_ "embed" // the script that runs on a node
	"fmt"
	"path"
	"strconv"
	"time"

	"alsbot/als/kato"
)

// Support: kato's own report.

const (
	familySupport = "support"
	// reportMost limits the size of a report that is posted, in bytes.
	reportMost = 50 << 20
)

var stepReport = stepID{"report", "make the report"}

//go:embed node/report_make.sh
var reportMake string

var opReport = Operation{
	Name: "report", Family: familySupport, Effect: always(Read), Private: true, Survey: true,
	Summary: "make kato's report of the cluster, or of one node, for support",
	Listing: Listing{Topic: TopicCheck, Rank: 130, Text: "make a report for support"},
	Detail: "It is a .tgz of logs and configuration. alsbot sends it by direct message to the requester, who must be an operator, " +
		"or keeps it on its host if Slack doesn't take it. Then it removes it from the core. A report over 50 MiB stays there.\n" +
		"It can contain passwords, so share it with care.",
	Example: "report --node 10.0.0.12 @prod",
	Flags:   nodeFlag("of this node only"),
	Plan: func(r Request, c Cluster, _ Results) (Plan, error) {
		if err := c.hasNode(r.Flag(flagNode)); err != nil {
			return Plan{}, err
		}
		argv := c.kato("report", "--cluster")
		if r.Has(flagNode) {
			argv = c.kato("report", "--node", r.Flag(flagNode))
		}
		return readPlan(r, stepReport.on(Core, script(reportMake, "alsbot-report", argv...)).within(time.Hour)), nil
	},
	Judge: judgeReport,
}

func judgeReport(_ Request, c Cluster, _ Plan, rs Results) Verdict {
	r, _ := rs.find(stepReport, "")
	seen := keyValues(r.Output)
	bytes, err := strconv.ParseInt(seen["size"], 10, 64)
	if err != nil || bytes <= 0 || checkPath("the report", KindPath, seen["file"]) != nil || !sumPattern.MatchString(seen["sha256"]) {
		if f, bad := whyFailed(r, cleanExit); bad {
			return nothingRead(f.Finding)
		}
		return Verdict{Outcome: Failed, Summary: "kato ended, but alsbot found no new report.", Next: ReadOutput}
	}
	v := Verdict{Outcome: Succeeded, Summary: fmt.Sprintf("The report is %s on the core, %s.", seen["file"], size(bytes)),
		Report: table([][]string{{"file", seen["file"]}, {"size", size(bytes)}, {"sha256", seen["sha256"]}})}
	if said := kato.Complaint(r.Output); r.Exit != 0 {
		v.Concern = true
		v.Summary += fmt.Sprintf(" kato ended with status %d, so it may be incomplete.", r.Exit)
	} else if said != "" {
		v.Concern = true
		v.Summary += " kato said " + said + ", so it may be incomplete."
	}
	switch {
	case seen["sound"] != "yes":
		v.Outcome, v.Summary, v.Next = Failed, "The report "+seen["file"]+" is damaged: gzip can't read it.", Advise("Try again.")
	case bytes > reportMost:
		v.Next = Advise("It stays there because it is larger than %s. Copy it with scp, then remove it.", size(reportMost))
	default:
		v.Summary += " alsbot will send it to the requester by direct message, then remove it from the core."
		v.File = reportFile(c, seen, bytes)
	}
	return v
}

func reportFile(c Cluster, seen map[string]string, bytes int64) *File {
	file := seen["file"]
	return &File{
		Name: "report-" + c.Name + "-" + c.Run + ".tgz", Place: file + " on the core", Node: Core, Size: bytes, SHA256: seen["sha256"],
		Send:   script(backupsSend, "alsbot-send", file, seen["size"], "1"),
		Remove: script(backupsPrune, "alsbot-remove", path.Dir(file), "0", file, seen["size"], seen["sha256"]),
	}
}
