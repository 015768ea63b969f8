package config

import (
	"path"
	"slices"
	"strings"
)

// checkBackupParam checks a procedure's param of kind backup. Its file is on the node only while the steps run.
func (r *report) checkBackupParam(p string, proc Procedure) {
	found := false
	for i, param := range proc.Params {
		own := at(p+".params", i)
		if param.Kind != kindBackup {
			if param.Files != "" {
				r.add(own+".files", "goes with the kind backup: remove it, or set kind: backup")
			}
			continue
		}

		if _, err := path.Match(param.Files, ""); err != nil || param.Files == "" || strings.Contains(param.Files, "/") {
			r.add(own+".files", "must be a pattern for the file's name without its directory, such as customers-*.dump")
		}

		placeholder := "{" + param.Name + "}"
		switch {
		case found:
			r.add(own+".kind", "can't be backup again: a procedure takes one backup")
		case proc.Effect == "read":
			r.add(own+".kind", "can't be backup in a procedure that only reads, because alsbot may write a copy to the node: use effect: change")
		case !slices.ContainsFunc(proc.Steps, func(s Step) bool { return mentions(s.Run, placeholder) }):
			r.add(own+".name", "no step uses %s: add it to the command that reads the file", placeholder)
		}

		found = true
		r.onlyInSteps(p, proc, placeholder)
	}
}

// onlyInSteps refuses a backup's placeholder anywhere but in the commands of steps.
func (r *report) onlyInSteps(p string, proc Procedure, placeholder string) {
	const absent = "can't use %s, because the file is on the node only while the steps run: make this command a step"
	for i, t := range proc.Checks {
		if mentions(t.Run, placeholder) {
			r.add(at(p+".checks", i)+".run", absent, placeholder)
		}
	}

	for i, t := range proc.Verify {
		if mentions(t.Run, placeholder) {
			r.add(at(p+".verify", i)+".run", absent, placeholder)
		}
	}

	for i, t := range proc.Steps {
		if strings.Contains(t.Produces, placeholder) {
			r.add(at(p+".steps", i)+".produces", "can't use %s, which stands for a whole path: use {RUN}", placeholder)
		}
	}
}

// mentions reports whether a command contains a placeholder.
func mentions(run []string, placeholder string) bool {
	return strings.Contains(strings.Join(run, " "), placeholder)
}
