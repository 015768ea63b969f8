package procedure

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/ids"
	"alsbot/internal/text/prose"
)

// A hook or a procedure can name a file that its command makes, such as the dump of a database that kato's export leaves out.
// alsbot treats the file as a backup with its own ID: it lists, copies, verifies and restores it. alsbot doesn't know the file's
// format, so it verifies only the SHA-256.

const fileKey = ":file"

// readingStep returns the step that reads what a task's step has made.
// The argument "new" makes the script fail if the file is missing, empty or unreadable.
func readingStep(t model.Task, s model.Step, file string) model.Step {
	return model.Step{Key: s.Key + fileKey, Name: "read " + path.Base(file), Node: s.Node,
		Argv:       archives.FileScript.Command(file, "new"),
		Repeatable: true, Tolerate: true, Always: t.Always, Limit: model.ReadLimit, Produces: file}
}

// ProducedFiles returns the files that a run's commands have made. It skips the file of a failed command, which may be partial or
// old. The doubts report files that are too large, failed their verification, or are suspiciously small. A small file can mean
// that the first command of a pipe failed, which a shell doesn't report.
func ProducedFiles(p model.Plan, c model.Cluster, rs model.Results) (out []backups.Archive, doubts []model.Finding) {
	for i, s := range p.Steps {
		// Produces marks the step that reads a file. The step before it has made that file.
		if s.Produces == "" || i == 0 {
			continue
		}

		maker := p.Steps[i-1]
		made, _ := rs.Find(maker.Key, maker.Node)
		read, ok := rs.Find(s.Key, s.Node)
		seen := model.KeyValues(read.Output)
		bytes := prose.ParseBytes(seen["size"])
		complete := ok && read.OK() && !read.Cut && bytes > 0 && model.SHA256Pattern.MatchString(seen["sha256"])
		if !complete || failure.Occurred(made, failure.ExpectationOf(maker)) {
			continue
		}

		if c.MaxSize > 0 && bytes > c.MaxSize {
			doubts = append(doubts, model.Finding{Fix: model.Advise("If the size is right, raise backup.max_size."),
				Text: fmt.Sprintf("%s is no backup: its size, %s, is more than backup.max_size.", s.Produces, prose.Size(bytes))})
			continue
		}

		a := backups.Archive{File: ConfiguredName(maker), Node: s.Node, Path: s.Produces, Size: bytes, SHA256: seen["sha256"],
			Verdict: backups.Verified}
		c.History.Sizes = nil // The minimum size is derived from the earlier files of the same command and node.
		for _, old := range c.History.Files {
			if old.File == a.File && old.Node == a.Node {
				c.History.Sizes = append(c.History.Sizes, old.Size)
			}
		}

		// The plan's verifications are those of the operation, and say nothing about a hook's file.
		refuted := !s.OfHook() && failsVerification(s.Produces, p, rs)
		if least := archives.MinSize(c); bytes < least {
			a.Verdict = backups.Suspect
			a.OnlySmall = !refuted
			doubt := model.Finding{Text: fmt.Sprintf("%s is suspect: it has only %d bytes; going by earlier ones, the minimum is %d.",
				s.Produces, bytes, least)}
			if a.OnlySmall {
				doubt.Fix = model.Advise("If the data has shrunk permanently, an approver can type %s.",
					c.Command("backups accept", ids.OfFile(c.Run, a.Node, a.Path)))
			}
			doubts = append(doubts, doubt)
		} else if refuted {
			a.Verdict = backups.Suspect
			doubts = append(doubts, model.Finding{Text: s.Produces + " is suspect, and replaces no earlier backup."})
		}

		out = append(out, a)
	}
	return out, doubts
}

// failsVerification reports whether a verification that names a file didn't end as expected.
func failsVerification(file string, p model.Plan, rs model.Results) bool {
	return slices.ContainsFunc(p.Verify, func(s model.Step) bool {
		res, _ := rs.Find(s.ResultKey(), s.Node)
		return strings.Contains(strings.Join(s.Argv, " "), file) && failure.Occurred(res, failure.ExpectationOf(s))
	})
}
