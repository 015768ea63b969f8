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
// alsbot treats the file as a backup with its own ID: it lists, copies, verifies and restores the file. alsbot doesn't know the file's
// format, so it verifies only the SHA-256.

// fileKey follows the key of a task's step in the key of the step that reads the task's file.
const fileKey = ":file"

// readingStep returns the step that reads the size and the SHA-256 of the file that s, a step of the task t, made.
// The argument "new" makes the script fail if the file is missing, empty or unreadable.
func readingStep(t model.Task, s model.Step, file string) model.Step {
	return model.Step{Key: s.Key + fileKey, Name: "read " + path.Base(file), Node: s.Node,
		Argv:       archives.FileScript.Command(file, "new"),
		Repeatable: true, Tolerate: true, Always: t.Always, Limit: model.ReadLimit, Produces: file}
}

// ProducedFiles returns, as backups, the files that a run's hooks or procedure made, such as a dump of a database. It skips the file of a
// failed command, which may be partial or old. The findings report files that are too large, failed their verification, or are suspiciously
// small. Files that are too large are left out, and the other two kinds are marked as suspect.
func ProducedFiles(p model.Plan, c model.Cluster, rs model.Results) (files []backups.Archive, findings []model.Finding) {
	for i, s := range p.Steps {
		// Produces marks the step that reads a file. The step before it made that file.
		if s.Produces == "" || i == 0 {
			continue
		}

		file, ok := readProducedFile(p.Steps[i-1], s, rs)
		if !ok {
			continue
		}

		if c.MaxSize > 0 && file.Size > c.MaxSize {
			findings = append(findings, model.Finding{Fix: model.Advise("If the size is right, raise backup.max_size."),
				Text: fmt.Sprintf("%s is no backup: its size, %s, is more than backup.max_size.", file.Path, prose.Size(file.Size))})
			continue
		}

		// The plan's verifications are those of the operation, and say nothing about a hook's file.
		failedVerification := !s.OfHook() && failsVerification(file.Path, p, rs)
		minSize := minSizeOf(c, file)

		switch {
		case file.Size < minSize: // A small file can mean that the first command of a pipe failed, which a shell doesn't report.
			file.Verdict = backups.Suspect
			file.OnlySmall = !failedVerification
			finding := model.Finding{Text: fmt.Sprintf("%s is suspect: it has only %d bytes; going by earlier ones, the minimum is %d.",
				file.Path, file.Size, minSize)}
			if file.OnlySmall {
				finding.Fix = model.Advise("If the data has shrunk permanently, an approver can type %s.",
					c.Command("backups accept", ids.OfFile(c.Run, file.Node, file.Path)))
			}
			findings = append(findings, finding)
		case failedVerification:
			file.Verdict = backups.Suspect
			findings = append(findings, model.Finding{Text: file.Path + " is suspect, and replaces no earlier backup.",
				Fix: model.Advise("Repair what the failed verification names, and back up again.")})
		}

		files = append(files, file)
	}

	return files, findings
}

// readProducedFile returns, as a verified backup, the file that the step maker made and the step reader read. ok is false if either
// step failed, or if the file's size or SHA-256 is unknown.
func readProducedFile(maker, reader model.Step, rs model.Results) (file backups.Archive, ok bool) {
	made, _ := rs.Find(maker.Key, maker.Node)
	if failure.Occurred(made, failure.ExpectationOf(maker)) {
		return backups.Archive{}, false
	}

	read, ran := rs.Find(reader.Key, reader.Node)
	isComplete := ran && read.OK() && !read.Cut
	if !isComplete {
		return backups.Archive{}, false
	}

	values := model.KeyValues(read.Output)
	size := prose.ParseBytes(values["size"])
	if size <= 0 || !model.SHA256Pattern.MatchString(values["sha256"]) {
		return backups.Archive{}, false
	}

	return backups.Archive{File: ConfiguredName(maker), Node: reader.Node, Path: reader.Produces, Size: size, SHA256: values["sha256"],
		Verdict: backups.Verified}, true
}

// minSizeOf returns the size below which a file that a hook or a procedure made, such as a dump, is suspiciously small. It is derived from
// the earlier files of the same command and node.
func minSizeOf(c model.Cluster, file backups.Archive) int64 {
	c.History.Sizes = nil // c is a copy.
	for _, earlier := range c.History.Files {
		if earlier.File == file.File && earlier.Node == file.Node {
			c.History.Sizes = append(c.History.Sizes, earlier.Size)
		}
	}
	return archives.MinSize(c)
}

// failsVerification reports whether a verification whose command names a file didn't end as expected.
func failsVerification(file string, p model.Plan, rs model.Results) bool {
	return slices.ContainsFunc(p.Verify, func(s model.Step) bool {
		res, _ := rs.Find(s.ResultKey(), s.Node)
		return strings.Contains(strings.Join(s.Argv, " "), file) && failure.Occurred(res, failure.ExpectationOf(s))
	})
}
