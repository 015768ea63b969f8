package hostbackup

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/cause"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// blocker says, as a clause, why something can't be done or has failed, and what to do about that.
type blocker struct {
	why string
	fix model.Advice
}

func (b blocker) isSet() bool { return b.why != "" }

// maxQuoted is how many characters of a program's error a message quotes.
const maxQuoted = 220

var makeSpace = model.Advise("Make room there. alsbot leaves a tenth of each disk free, up to 5 GiB.")

// problems describes each value that the scripts print as `problem`. In a message, the script's own `why` follows the description.
var problems = map[string]blocker{
	"sudo":      {"sudo has refused", model.Advise("Let alsbot's login user use sudo without a password.")},
	"zstd":      {"apt couldn't install zstd", installZstd},
	"directory": {"the backup directory can't be used", model.Advise("Check its disk and its owner.")},
	"cleanup":   {"a temporary directory couldn't be removed", model.Advise("Remove it by hand.")},
	"throwaway": {"the throw-away container couldn't be removed", model.Advise("Check Docker there. The next backup tries again.")},
	"path":      {"a path doesn't exist", model.Advise("If it is lost, restore it. Otherwise correct `paths` or `on` in backup.sources.")},
	"inside":    {"a path leads into the backup directory", model.Advise("Correct backup.sources, or change backup.directory.")},
	"secret": {"alsbot's own secrets stay out of every backup",
		model.Advise("Remove that path from backup.sources, and save it as docs/guide/back-up.md#save-alsbots-own-keys shows.")},
	"excluded":   {"a pattern of exclude matches a whole path", model.Advise("Correct backup.sources.")},
	"switch":     {why: "it couldn't be put in its place"},
	"set_beside": {why: "it couldn't get its name"},
	"replica":    {"the server has become a replica", model.Advise("Restore on its primary, with --node.")},
	"limit":      {"the server's sql_select_limit would hide a part of the database from the dump", model.Advise("Raise it.")},
	"room":       {"the disk has too little room", makeSpace.And(archives.RemoveOld)},
	"size":       {"the file would be larger than backup.max_size", model.Advise("If that size is right, raise the limit.")},
	"dump":       {why: "the data couldn't be saved"},
	"damaged":    {why: "the new file can't be read to its end"},
	"missing":    {"a file is gone", model.Advise("To rehearse a copy, type the backup's ID in the place of latest.")},
	"altered":    {"a file has changed", model.Advise("To rehearse a copy, type the backup's ID in the place of latest.")},
	"unreadable": {"a file can't be read now", model.Advise("Check its disk, and its owner.")},
	"scratch":    {why: "the throw-away server didn't start"},
	"volume":     {why: "Docker couldn't create the volume"},
	"stop":       {why: "Docker couldn't stop the containers"},
	"start":      {why: "its containers don't start"},
	"replace":    {why: "the database couldn't be put in its place"},
	"fill":       {why: "it doesn't load"},
	"search":     {why: "the archive couldn't be searched"},
	"unpack":     {why: "it couldn't be unpacked"},
	problemLoad:  {why: "it doesn't load"},
}

const problemLoad = "load"

// blockerOf says why a script failed on a host or didn't run, and what people can do about that. The most basic cause wins: an unreachable
// host, a full disk or a stopped container comes before the script's own line `problem=…`.
func blockerOf(res model.Result) blocker {
	seen := model.KeyValues(res.Output)
	problem, isKnown := problems[seen["problem"]]
	containerBlocker := containerTrouble(seen)
	const maxOwnStatus = 128 // A shell reports a higher exit status for a command that a signal ended.

	switch {
	// This is the zero Result.
	case res.Key == "":
		return blocker{why: "its step didn't run"}
	case res.Unreachable, res.Cause == cause.Unreachable:
		return blocker{"the host is unreachable", model.AdviseOnDeadHost(res.Node)}
	// The step has no exit status, as after a timeout.
	case res.Trouble != "":
		return blocker{printed.Printable(res.Trouble, maxQuoted), res.Fix.AsSentence()}
	case seen["full"] != "":
		return problems["room"]
	case containerBlocker.isSet():
		return containerBlocker
	case res.Exit > maxOwnStatus:
		return blocker{why: "the command was killed"}
	case !isKnown:
		return blocker{why: fmt.Sprintf("the command ended with status %d%s", res.Exit, failure.LastWords(res.Output))}
	}

	notes := readNotes(res)
	if broken, ok := notes.Of(source.Broken); ok {
		return blocker{why: problems[problemLoad].why + ": " + broken.Names()}
	}
	if tableBlocker := immovableTables(notes); tableBlocker.isSet() {
		return tableBlocker
	}

	if seen["why"] != "" {
		problem.why += ": " + printed.Quotation(seen["why"], maxQuoted)
	}
	if profile, ok := notes.Of(source.AppArmor); ok {
		problem.fix = model.Advise("AppArmor may forbid its directory in /var/tmp. Check the profile %s.", profile.Names())
	}
	if seen["problem"] == "dump" { // The dump program doesn't read a password that is only in the group [mysql] of .my.cnf.
		problem.fix = allowLogin(seen["why"])
	}
	return problem
}

// refusedLogin matches the errors with which MariaDB and MySQL refuse a login.
var refusedLogin = regexp.MustCompile(`(?i)\berror:? (1045|1698)\b`)

// allowLogin says what to do if a program's error is a refused login. For any other error, the advice is empty.
func allowLogin(complaint string) model.Advice {
	if !refusedLogin.MatchString(complaint) {
		return model.Advice{}
	}
	return model.Advise("Write the lines `[client]` and `password=\"…\"` with root's database password into /root/.my.cnf there, " +
		"with mode 600.")
}

// immovableTables returns a blocker if a script's notes name live tables that a restore can't move out of the live database.
// Otherwise it returns the zero value.
func immovableTables(notes source.Notes) blocker {
	if tables, ok := notes.Of(source.Damaged); ok {
		return blocker{"the live table " + tables.Names() + " is damaged, and the server can't move it aside",
			model.Advise("If you want to repair it later, copy its files from the server's data directory. " +
				"Then drop it with DROP TABLE, and restore again.")}
	}

	if tables, ok := notes.Of(source.Outside); ok {
		return blocker{"the live table " + tables.Names() + " has a DATA DIRECTORY, and the server would lose it in the switch",
			model.Advise("Restore with --beside. Or dump the table if you need its rows, drop it with DROP TABLE, and restore again.")}
	}

	if keys, ok := notes.Of(source.Referrer); ok {
		return blocker{"the foreign key " + keys.Names() + " would follow its table into the old database",
			model.Advise("Restore with --beside. Or drop that key with ALTER TABLE, restore again, and add the key afterwards.")}
	}

	return blocker{}
}

// resultOf returns the result of a series' step, and whether that step ran. rs contains the results of the series' host.
func resultOf(work model.SeriesWork, rs model.Results) (model.Result, bool) {
	return rs.Of(stepOf("", work.Part), work.Node)
}

// outcomeOf returns the KEY=VALUE lines that the step for one database or set of files printed. Unless that step succeeded, it also returns
// the reason with advice. rs contains all results of that step's host.
func outcomeOf(c model.Cluster, work model.SeriesWork, rs model.Results) (map[string]string, blocker) {
	// The plan already knew of an obstacle, and has no step for this data.
	if work.Blocker != "" {
		return nil, blocker{work.Blocker, work.Fix}
	}

	res, ran := resultOf(work, rs)
	seen := model.KeyValues(res.Output)
	if ran && res.OK() {
		return seen, blocker{}
	}

	// A failed preparation or a lost contact explains all later failures.
	for _, earlier := range rs {
		preparationFailed := earlier.Key == stepPrepare.Key && !earlier.OK()
		lostContact := !ran && earlier.Cause == cause.Unreachable
		if preparationFailed || lostContact {
			return nil, blockerOf(earlier)
		}
	}

	reason := blockerOf(res)
	if snapshot := work.Part.Snapshot; snapshot != nil {
		reason = repository{c.Name, work.Node, snapshot.Repository}.blockerOf(res)
	}

	isTooLarge := seen["problem"] == "room" || seen["problem"] == "size"
	if isTooLarge && source.IsArchiveName(work.Path) {
		usesRestic := slices.ContainsFunc(c.Sources, func(s source.Source) bool { return s.Incremental })
		reason.fix = reason.fix.And(archives.UseRestic(usesRestic))
	}
	if seen["problem"] == "path" && len(work.Part.Paths) == 1 {
		reason.fix = adviseOnLostPath(work.Node, work.Part.Paths[0])
	}

	return seen, reason
}

// maxNamedSeries is how many series a sentence names. It only counts a larger number of them.
const maxNamedSeries = 2

// failures collects the series that failed, so that a message says each cause once.
type failures struct {
	causes []blocker
	// seriesByCause contains the failed series, by the `why` of their blocker.
	seriesByCause map[string][]model.SeriesWork
}

// add records that a series failed for a reason. Reasons with the same text count as one cause.
func (f *failures) add(work model.SeriesWork, reason blocker) {
	if f.seriesByCause == nil {
		f.seriesByCause = map[string][]model.SeriesWork{}
	}
	if f.seriesByCause[reason.why] == nil {
		f.causes = append(f.causes, reason)
	}
	f.seriesByCause[reason.why] = append(f.seriesByCause[reason.why], work)
}

// sentence says which databases or files failed for a reason, and on which hosts. lead is the beginning, such as "No backup of".
// If many failed, it only counts them as series, which is alsbot's word for one thing that is backed up again and again.
func (f *failures) sentence(lead string, reason blocker) string {
	var names, hosts []string
	for _, work := range f.seriesByCause[reason.why] {
		names = append(names, work.Part.Name())
		hosts = append(hosts, work.Node)
	}

	names = prose.Unique(names)
	if len(names) > maxNamedSeries {
		names = []string{fmt.Sprintf("%d series", len(f.seriesByCause[reason.why]))}
	}

	return fmt.Sprintf("%s %s on %s: %s", lead, strings.Join(names, " and "), prose.NameOrCount(prose.Unique(hosts), "host"), reason.why)
}

// report fails a verdict if any series failed, and adds a sentence for each cause. lead is the beginning of each sentence.
func (f *failures) report(v *model.Verdict, lead string) {
	for _, reason := range f.causes {
		v.Outcome = model.Failed
		v.Account.Wrong = append(v.Account.Wrong, f.sentence(lead, reason))
		v.Next = v.Next.Or(reason.fix)
	}
}

// details lists the failed databases and files under their causes, for a run's full report. It returns "" if there is at most one cause,
// or if the run's short summary already names every cause and everything that failed.
func (f *failures) details() string {
	isOnlyCounted := func(reason blocker) bool { return len(f.seriesByCause[reason.why]) > maxNamedSeries }
	summaryIsComplete := len(f.causes) <= model.MaxProblems && !slices.ContainsFunc(f.causes, isOnlyCounted)
	if len(f.causes) < 2 || summaryIsComplete {
		return ""
	}

	var b strings.Builder
	for _, reason := range f.causes {
		b.WriteString("\n" + prose.Sentence(reason.why) + "\n")
		for _, work := range f.seriesByCause[reason.why] {
			b.WriteString("  " + work.Part.Name() + " on " + work.Node + "\n")
		}
	}

	return b.String()
}

// noteSweeps adds a remark to a verdict if the step that removes temporary data failed on any host.
func noteSweeps(v *model.Verdict, rs model.Results) {
	var hosts []string
	for _, res := range rs {
		if isSweep(res) && !res.OK() {
			hosts = append(hosts, res.Node)
		}
	}

	if len(hosts) > 0 {
		v.AddRemark("Temporary data may be left on "+prose.NameOrCount(prose.Unique(hosts), "host")+", until this command runs again",
			model.Advice{})
	}
}

// withTable completes a run's verdict with a table, which has a header and a row for each database or set of files. details goes below
// that table in the report. A long table goes into an attached file instead of the message.
func withTable(v model.Verdict, rows [][]string, details string) model.Verdict {
	v.Report = prose.Table(rows) + details
	if len(rows) > model.FewHosts+1 {
		v.Sheet = v.Report
		v.Abridged = new(string)
	} else {
		v.Table = rows
	}
	return v.WithSummary()
}

// adviseOnRetiredData advises the call of `alsbot setup` that removes some data, such as a path or a container, from a host's sources.
func adviseOnRetiredData(host, data string) model.Advice {
	return model.Advise("If it is gone for good, run %s on the alsbot host.",
		model.Code("alsbot setup --ignore "+shell.Quote(host+":"+data)))
}

// adviseOnLostPath returns the advice for a configured path that no longer exists on a host.
// For a path below a folder such as /srv or /var/www, a new `alsbot setup` can put that whole folder into the config instead.
func adviseOnLostPath(host, path string) model.Advice {
	isBelow := func(root string) bool { return root != path && source.IsWithin(path, root) }
	if slices.ContainsFunc(coverage.Roots, isBelow) {
		return model.Advise("If it is lost, restore it. Otherwise run %s on the alsbot host, which then follows the folder around it.",
			model.Code("alsbot setup "+shell.Quote(host)))
	}
	return model.Advise("If it is lost, restore it.").And(adviseOnRetiredData(host, path))
}
