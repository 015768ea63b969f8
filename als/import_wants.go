package als

import (
	_ "embed" // the script that runs on a node
	"slices"
	"strings"

	"alsbot/als/kato"
	"alsbot/als/state"
	"alsbot/backups"
)

// What an import is to bring about. Little of it can be seen but kato's word and the roles: only the applications'
// owners can tell more.

//go:embed node/import_same.sh
var importSame string

var stepSame = stepID{"same-archive", "compare the archive's SHA-256 with the approved one"}

// same returns the step that keeps kato from importing another archive than the approved one: a nightly export may
// have replaced it.
func same(node, file, sum string) Step {
	return stepSame.probe(node, script(importSame, "alsbot-same", file, sum)).within(readLimit)
}

const (
	factParts   = "parts that failed"
	factApps    = "applications not deployed again"
	factNothing = "gaps in the report"

	factRecorded = "runs that made the archive"
	factWithout  = "services without a role"
	factBytes    = "bytes that come"
)

func importWants(pairs []roleOn) []state.Want {
	wants := []state.Want{{Subject: state.Subject{Kind: dataImport}, Value: commandDone}, none(factParts, false), none(factApps, false),
		none(factNothing, true)}
	return append(wants, roleWants(pairs, "running")...)
}

func importEnding(r Request, c Cluster, p Plan, rs Results, _ state.State) ending {
	res, _ := rs.find(stepImport, "")
	in, err := kato.ReadImport(res.Output)
	bad := hasFailed(res, cleanExit)
	if _, asked := kato.Prompt(res.Output); bad && res.OK() && !asked && !missingKato(res) { // it may only have named an application
		bad = err != nil
	}
	only := slices.DeleteFunc(slices.Clone(p.Steps), func(s Step) bool { return s.ResultKey() != stepImport.key })
	said := commandFact(c, p, rs, only, 0, dataImport, bad)
	unread := ""
	if err != nil {
		unread = kato.ImportDoubt(res.Output)
	}
	switch {
	case said.Value != commandDone, len(in.Failed)+len(in.Lost) > 0: // that says it
		unread = ""
	case res.Cut:
		unread = "alsbot reads only the last 1 MiB"
	case err == nil && len(in.Done)+len(in.Redeployed) == 0: // An archive without data prints no parts.
		unread = "kato named nothing that it imported"
	}
	end := ending{done: "Imported", more: " All roles are running.", report: importReport(r, p, in), again: importAgain(r, said, in),
		next: Advise("Ask the owners to check their applications; those with database settings from staging must be staged again.")}
	end.facts = state.State{{Kind: dataImport}: said, {Kind: factNothing}: {Value: orNoneText(unread)},
		{Kind: factParts}: {Value: orNone(kato.QuotedNames(in.Failed))}, {Kind: factApps}: {Value: orNone(kato.QuotedNames(in.Lost))}}
	if said.Value == commandFailed || len(in.Failed) > 0 {
		end.touched = "The cluster may have only part of the data"
	}
	if n := len(in.Redeployed); n > 0 {
		end.done += ", " + count(n, "application") + " deployed again"
	}
	if err != nil {
		end.report, end.more = "", end.more+" alsbot doesn't know the layout of kato's report."
		end.next = Advise("Read the output of this run for applications that weren't deployed again.").And(end.next)
	}
	if w := strings.Fields(p.noted(factWithout)); len(w) > 0 {
		end.more += " Not imported, because a role is missing: " + list(w) + "."
	}
	importSource(&end, c, p, rs)
	return end
}

func importAgain(r Request, said state.Fact, in kato.Imported) Advice {
	switch {
	case said.Value == notInHistory:
		return Advise("Check the console for the applications.")
	case said.Value == "", said.Value == commandDone && len(in.Failed)+len(in.Lost) == 0:
		return Advise("Read the output of this run, and check the console for the applications.")
	case said.Value == commandDone && len(in.Failed) == 0:
		return Advise("Deploy these applications again by hand.")
	case r.rehearses():
		return Advise("Fix the cause, then rehearse again.")
	}
	return Advise("Fix the cause, then import again from the same source.")
}

// importReport returns the table of what was imported and what was not.
func importReport(r Request, p Plan, in kato.Imported) string {
	return table([][]string{
		{"source", r.Arg(0)},
		{"imported", partWords(in.Done)},
		{"no role for it here", orNone(strings.Fields(p.noted(factWithout)))},
		{"deployed again", partWords(in.Redeployed)},
		{"never imported", "external databases; DEAs"},
		{"to be staged again", "applications with database settings from staging"},
	})
}

// partWords lists the parts that kato named, or says that it named none.
func partWords(words []string) string {
	if len(words) == 0 {
		return "kato named none"
	}
	short := make([]string, len(words))
	for i, w := range words {
		_, after, ok := strings.Cut(w, ": importing ")
		if short[i] = w; ok {
			short[i] = after
		}
	}
	return strings.Join(short, ", ")
}

// importSource adds to an ending what became of the archive before the import: copies that were found changed on the way, an
// archive that is no longer the approved one, or another step that kept the import from beginning.
func importSource(end *ending, c Cluster, p Plan, rs Results) {
	if res, ran := rs.find(stepImport, ""); !ran || res.NotBegun {
		end.halted, end.touched = "Nothing was imported, and nothing was wiped", ""
		end.again = Advise("When that is fixed, request it again.")
		for _, w := range p.Wants[1:] {
			end.moot = append(end.moot, w.Subject)
		}
	}
	if i := slices.IndexFunc(p.Steps, func(s Step) bool { return s.Load != nil }); i >= 0 {
		a, _ := recordedArchive(c, p.Steps[i].Load.Archive) // The plan was made with this record.
		brought := deliveryVerdict(c, a, p, rs)
		end.archives, end.news, end.concern = brought.Archives, brought.News, brought.Concern
		if brought.Concern {
			end.remarks = append(end.remarks, brought.Summary)
		}
	}
	check, _ := rs.find(stepSame, "")
	if now := kato.QuotedName(keyValues(check.Output)["now"], 64); now != "" {
		end.told, end.again = true, Advise("Find out what wrote to it, then make the request again.")
		end.remarks = append(end.remarks, "The archive is no longer the one that was approved. Its SHA-256 is now "+now)
		for _, run := range strings.Fields(p.noted(factRecorded)) {
			end.archives, end.news, end.concern = append(end.archives, backups.Archive{Run: run, Seen: backups.Altered}), true, true
		}
	}
}

// earlierImportWants derives the wants of an old plan from its roles.
func earlierImportWants(_ Request, _ Cluster, p Plan) []state.Want { return importWants(p.Roles) }
