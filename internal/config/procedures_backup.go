package config

import (
	"path"
	"slices"
	"strings"
)

// checkBackupParam checks a procedure's param of the kind backup, with which people choose a backup file, for example to restore it.
// A procedure may have only one, and one of its steps has to use it.
func (r *report) checkBackupParam(key string, proc Procedure) {
	hasBackupParam := false
	for i, param := range proc.Params {
		paramKey := at(key+".params", i)
		if param.Kind != kindBackup {
			if param.Files != "" {
				r.add(paramKey+".files", "goes with the kind backup: remove it, or set kind: backup")
			}
			continue
		}

		_, err := path.Match(param.Files, "")
		isFilePattern := err == nil && param.Files != "" && !strings.Contains(param.Files, "/")
		if !isFilePattern {
			r.add(paramKey+".files", "must be a pattern for the file's name without its directory, such as customers-*.dump")
		}

		placeholder := "{" + param.Name + "}"
		usesBackup := func(s Step) bool { return mentions(s.Run, placeholder) }
		switch {
		case hasBackupParam:
			r.add(paramKey+".kind", "can't be backup again: a procedure takes one backup")
		case proc.Effect == "read":
			r.add(paramKey+".kind",
				"can't be backup in a procedure that only reads, because alsbot may write a copy to the node: use effect: change")
		case !slices.ContainsFunc(proc.Steps, usesBackup):
			r.add(paramKey+".name", "no step uses %s: add it to the command that reads the file", placeholder)
		}

		hasBackupParam = true
		r.refuseBackupOutsideSteps(key, proc, placeholder)
	}
}

// refuseBackupOutsideSteps reports each use of a backup param's placeholder outside the commands of a procedure's steps. The backup's
// file is on the node only while the steps run.
func (r *report) refuseBackupOutsideSteps(key string, proc Procedure, placeholder string) {
	const fileIsAbsent = "can't use %s, because the file is on the node only while the steps run: make this command a step"
	for i, check := range proc.Checks {
		if mentions(check.Run, placeholder) {
			r.add(at(key+".checks", i)+".run", fileIsAbsent, placeholder)
		}
	}

	for i, verification := range proc.Verify {
		if mentions(verification.Run, placeholder) {
			r.add(at(key+".verify", i)+".run", fileIsAbsent, placeholder)
		}
	}

	for i, step := range proc.Steps {
		if strings.Contains(step.Produces, placeholder) {
			r.add(at(key+".steps", i)+".produces", "can't use %s, which stands for a whole path: use {RUN}", placeholder)
		}
	}
}

// mentions reports whether a command contains a placeholder.
func mentions(run []string, placeholder string) bool {
	return strings.Contains(strings.Join(run, " "), placeholder)
}
