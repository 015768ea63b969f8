package hostbackup

import (
	"fmt"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// obstacle says, as a clause, why something can't be done or has failed, and what to do about that.
type obstacle struct {
	why string
	fix model.Advice
}

func (o obstacle) isSet() bool { return o.why != "" }

// maxQuoted is how many characters of a program's error a message has.
const maxQuoted = 220

var makeRoom = model.Advise("Make room there. alsbot leaves a tenth of each disk free, up to 5 GiB.")

// problems has the words for each problem that the scripts print. What the script has printed as `why` follows them.
var problems = map[string]obstacle{
	"sudo":      {"sudo has refused", model.Advise("Let alsbot's login user use sudo without a password.")},
	"directory": {"the backup directory can't be used", model.Advise("Check its disk and its owner.")},
	"cleanup":   {"a temporary directory couldn't be removed", model.Advise("Remove it by hand.")},
	"path":      {"a path doesn't exist", model.Advise("If it is lost, restore it. Otherwise correct `paths` or `on` in backup.sources.")},
	"inside":    {"a path leads into the backup directory", model.Advise("Correct backup.sources, or change backup.directory.")},
	"excluded":  {"a pattern of exclude matches a whole path", model.Advise("Correct backup.sources.")},
	"switch":    {why: "it couldn't be put in its place"},
	"room":      {"the disk has too little room", makeRoom},
	"size":      {"the file would be larger than backup.max_size", model.Advise("If that size is right, raise the limit.")},
	"dump":      {why: "the data couldn't be saved"},
	"damaged":   {why: "the new file can't be read to its end"},
	"missing":   {"a file is gone", model.Advise("To rehearse a copy, type the backup's ID in the place of latest.")},
	"altered":   {"a file has changed", model.Advise("To rehearse a copy, type the backup's ID in the place of latest.")},
	"scratch":   {why: "the throw-away server didn't start"},
	problemLoad: {why: "it doesn't load"},
}

const problemLoad = "load"

// obstacleOf says why a script hasn't succeeded.
func obstacleOf(res model.Result) obstacle {
	seen := model.KeyValues(res.Output)
	problem, isKnown := problems[seen["problem"]]
	switch {
	case res.Key == "":
		return obstacle{why: "its step didn't run"}
	case res.Unreachable, res.Cause == cause.Unreachable:
		return obstacle{"the host is unreachable", model.Advise("Check that the host is up. If it is gone, remove it from the config.")}
	case res.Trouble != "":
		return obstacle{printed.Printable(res.Trouble, maxQuoted), res.Fix.AsSentence()}
	case seen["full"] != "":
		return problems["room"]
	case res.Exit > 128:
		return obstacle{why: "the command was killed"}
	case !isKnown:
		return obstacle{why: fmt.Sprintf("the command ended with status %d%s", res.Exit, failure.LastWords(res.Output))}
	case seen["why"] != "":
		problem.why += ": " + printed.Quotation(seen["why"], maxQuoted)
	}
	return problem
}

// outcomeOf returns what the step of a series has printed, or why it has no result. rs has the results of its host.
func outcomeOf(work model.SeriesWork, rs model.Results) (map[string]string, obstacle) {
	if work.Obstacle != "" {
		return nil, obstacle{work.Obstacle, work.Fix}
	}
	res, ran := rs.Of(stepOf("", work.Part), work.Node)
	seen := model.KeyValues(res.Output)
	if ran && res.OK() {
		return seen, obstacle{}
	}
	// A failed preparation or a lost contact explains all later failures.
	for _, earlier := range rs {
		if (earlier.Key == stepPrepare.Key && !earlier.OK()) || (!ran && earlier.Cause == cause.Unreachable) {
			return nil, obstacleOf(earlier)
		}
	}
	return seen, obstacleOf(res)
}

// failures collects the series that have failed, so that a message says each cause once.
type failures struct {
	causes []obstacle
	of     map[string][]model.SeriesWork
}

func (f *failures) add(work model.SeriesWork, o obstacle) {
	if f.of == nil {
		f.of = map[string][]model.SeriesWork{}
	}
	if f.of[o.why] == nil {
		f.causes = append(f.causes, o)
	}
	f.of[o.why] = append(f.of[o.why], work)
}

// report fails a verdict if any series has failed. Each sentence begins with the given words.
func (f *failures) report(v *model.Verdict, lead string) {
	for _, o := range f.causes {
		var names, hosts []string
		for _, work := range f.of[o.why] {
			names = append(names, work.Part.Name())
			hosts = append(hosts, work.Node)
		}
		names = prose.Unique(names)
		if len(names) > 2 {
			names = []string{fmt.Sprintf("%d series", len(f.of[o.why]))}
		}
		v.Outcome = model.Failed
		v.Account.Wrong = append(v.Account.Wrong,
			fmt.Sprintf("%s %s on %s: %s", lead, strings.Join(names, " and "), prose.NameOrCount(prose.Unique(hosts), "host"), o.why))
		v.Next = v.Next.Or(o.fix)
	}
}

// noteSweeps remarks on the hosts that still have temporary data.
func noteSweeps(v *model.Verdict, rs model.Results) {
	var hosts []string
	for _, res := range rs {
		if res.Key == stepSweep.Key && !res.OK() {
			hosts = append(hosts, res.Node)
		}
	}
	if len(hosts) > 0 {
		v.AddRemark("Temporary data may be left on "+prose.NameOrCount(hosts, "host")+", until this command runs again", model.Advice{})
	}
}

// withTable adds a table with a row for each series to a verdict. A long one goes into a file.
func withTable(v model.Verdict, rows [][]string) model.Verdict {
	if len(rows) > model.FewHosts+1 {
		v.Sheet = prose.Table(rows)
		v.Abridged = new(string)
	} else {
		v.Table = rows
	}
	v.Report = prose.Table(rows)
	return v.WithSummary()
}
