package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"alsbot/internal/config/source"
)

// Procedure is a command that the config defines. procedure.Procedure says how it is run.
type Procedure struct {
	Name     string         `koanf:"name"` // Name contains the words that people type.
	Summary  string         `koanf:"summary"`
	Effect   string         `koanf:"effect"`
	Clusters []string       `koanf:"clusters"` // Clusters limits the procedure to these clusters. An empty list means all.
	Who      []string       `koanf:"who"`      // Who limits the requesters beyond their access. An empty list means no limit.
	Params   []Param        `koanf:"params"`
	Checks   []Check        `koanf:"checks"`
	Steps    []Step         `koanf:"steps"`
	Verify   []Verification `koanf:"verify"`
	Parallel bool           `koanf:"parallel"` // Parallel runs each step on all its nodes at once. Only a read may set it.
	// Roll runs all steps on one node before the next node begins, between the steps of the cluster's roll.
	Roll bool `koanf:"roll" json:",omitempty"`
}

// Param is an argument of a procedure.
type Param struct {
	Name    string   `koanf:"name"` // Name is in capitals, and {NAME} stands for the value.
	Kind    string   `koanf:"kind"`
	Values  []string `koanf:"values"`  // Values lists the choices for the kind one_of.
	Pattern string   `koanf:"pattern"` // The whole value has to match Pattern.
	Files   string   `koanf:"files"`   // Files is a pattern of file names for the kind backup, such as customers-*.dump.
	Help    string   `koanf:"help"`
}

// Check is a command that a procedure runs before anything else. It only reads.
type Check struct {
	Name   string        `koanf:"name"`
	On     string        `koanf:"on"`
	Run    []string      `koanf:"run"`
	Expect Expect        `koanf:"expect"`
	Limit  time.Duration `koanf:"limit"`
	Level  string        `koanf:"level"` // Level is stop or warn.
	Why    string        `koanf:"why"`
	Mend   string        `koanf:"mend"`
}

// Step is a command of a procedure or a hook.
type Step struct {
	Name     string        `koanf:"name"`
	On       string        `koanf:"on"`
	Run      []string      `koanf:"run"`
	Limit    time.Duration `koanf:"limit"`
	Always   bool          `koanf:"always"`   // Always runs the step even after a failure.
	Tolerate bool          `koanf:"tolerate"` // With Tolerate, a failure of the step doesn't fail the procedure.
	Secret   Secret        `koanf:"secret"`   // Secret is passed on the step's stdin.
	Produces string        `koanf:"produces"` // Produces is a file that the step makes, and that is recorded as a backup.

	Reboots  bool          `koanf:"reboots" json:",omitempty"` // Reboots is true if the command reboots its node.
	Expect   Expect        `koanf:"expect" json:",omitzero"`
	Patience time.Duration `koanf:"patience" json:",omitempty"` // Patience is how long alsbot waits for the expected result.
	// For limits a step of a roll to the turns of some nodes. It contains names and role:NAME.
	For []string `koanf:"for" json:",omitempty"`
}

// Verification is a command that shows whether a procedure worked. It only reads.
type Verification struct {
	Name     string        `koanf:"name"`
	On       string        `koanf:"on"`
	Run      []string      `koanf:"run"`
	Expect   Expect        `koanf:"expect"`
	Limit    time.Duration `koanf:"limit"`
	Patience time.Duration `koanf:"patience"` // Patience is how long the check is repeated until it passes.
}

// Expect says how a command has to end.
type Expect struct {
	Exit  int    `koanf:"exit"`
	Match string `koanf:"match"` // Match is a regular expression.
}

// Hook adds steps before and after a command.
type Hook struct {
	Around    string `koanf:"around"` // Around is the command, without arguments.
	Before    []Step `koanf:"before"`
	After     []Step `koanf:"after"` // After runs even if the command fails.
	OnFailure string `koanf:"on_failure"`
	// Clusters limits the hook to these clusters. An empty list means all.
	Clusters []string `koanf:"clusters" json:",omitempty"`
}

// The values of Hook.OnFailure, which say what happens if a step of the hook fails.
const (
	HookStops = "stop"
	HookWarns = "warn"
)

// SecretOf returns the path under which Config.Secret finds the secret of a procedure's step, or "" if the step has none. The path
// contains names instead of indexes, because an active run must not get another step's secret after the config has changed.
func (p Procedure) SecretOf(s Step) string { return secretOf("procedures", p.Name, s) }

// SecretOf returns the path under which Config.Secret finds the secret of a hook's step, or "" if the step has none.
func (h Hook) SecretOf(s Step) string { return secretOf("hooks", h.Around, s) }

// secretOf returns the path of a step's secret, such as procedures[NAME].STEP.secret, or "" if the step has none. list is the section of
// the config, and name identifies the procedure, hook or cluster in it.
func secretOf(list, name string, s Step) string {
	if s.Secret == "" {
		return ""
	}
	return fmt.Sprintf("%s[%s].%s.secret", list, name, s.Name)
}

// stepSecret returns the secret of a step of a procedure, a hook or a roll, or "". path is a result of one of the methods SecretOf.
func (c *Config) stepSecret(path string) Secret {
	for _, p := range c.Procedures {
		for _, s := range p.Steps {
			if s.Secret != "" && p.SecretOf(s) == path {
				return s.Secret
			}
		}
	}

	for _, h := range c.Hooks {
		for _, s := range slices.Concat(h.Before, h.After) {
			if s.Secret != "" && h.SecretOf(s) == path {
				return s.Secret
			}
		}
	}

	for _, cl := range c.Clusters {
		for _, s := range slices.Concat(cl.Roll.Drain, cl.Roll.Undrain) {
			if s.Secret != "" && cl.SecretOf(s) == path {
				return s.Secret
			}
		}
	}

	return ""
}

// readProcedureFiles adds the procedures in the *.yaml files of procedures_dir to the tree of values. Each file contains one procedure,
// or a list of procedures.
func (r *reader) readProcedureFiles(tree map[string]any) {
	dir, _ := tree["procedures_dir"].(string)
	dir = source.InHome(dir)
	if dir == "" {
		return
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		r.add("procedures_dir", "can't be read: %v", err)
		return
	}

	procedures, _ := tree["procedures"].([]any)
	for _, entry := range entries {
		if filepath.Ext(entry.Name()) != ".yaml" || strings.HasPrefix(entry.Name(), ".") {
			continue
		}

		file := filepath.Join(dir, entry.Name())
		raw, err := source.Read(file)
		if err != nil {
			r.add("procedures_dir", "can't be read: %v", err)
			continue
		}

		var doc yaml.Node
		if err := yaml.Unmarshal(raw, &doc); err != nil {
			r.reportSyntaxError(file, raw, err)
			continue
		}

		if !r.checkAliases(file, &doc) {
			continue
		}

		procedures = r.readList(file, "procedures", procedures, elements(doc), reflect.TypeFor[Procedure]())
	}

	tree["procedures"] = procedures
}

// elements returns the elements of a document that is a list. For any other document, it returns the document's single value.
func elements(doc yaml.Node) []*yaml.Node {
	if len(doc.Content) == 1 && doc.Content[0].Kind == yaml.SequenceNode {
		return doc.Content[0].Content
	}
	return doc.Content
}

// completeProcedures fills in the defaults of procedures and hooks, the commands that the config defines. A command runs on the cluster's
// main node (core), or on all nodes if its procedure goes through them one by one (Roll).
// A failed check stops its procedure, and a failed step of a hook stops the command.
func (c *Config) completeProcedures() {
	setDefaultOn := func(steps []Step, on string) {
		for i := range steps {
			steps[i].On = cmp.Or(steps[i].On, on)
		}
	}

	for _, proc := range c.Procedures {
		defaultOn := onCore
		if proc.Roll {
			defaultOn = onAll
		}

		for i := range proc.Checks {
			proc.Checks[i].On = cmp.Or(proc.Checks[i].On, defaultOn)
			proc.Checks[i].Level = cmp.Or(proc.Checks[i].Level, "stop")
		}

		setDefaultOn(proc.Steps, defaultOn)
		for i := range proc.Verify {
			proc.Verify[i].On = cmp.Or(proc.Verify[i].On, defaultOn)
		}
	}

	for i, h := range c.Hooks {
		setDefaultOn(h.Before, onCore)
		setDefaultOn(h.After, onCore)
		c.Hooks[i].OnFailure = cmp.Or(h.OnFailure, HookStops)
	}
}

// The values of `on` that name neither a node nor a role.
const (
	onCore = "core"
	onAll  = "all"
)

// ProcedureRoles returns the roles that procedures name with role:NAME.
func (c *Config) ProcedureRoles() (roles []string) {
	addRole := func(on string) {
		if role, ok := strings.CutPrefix(on, "role:"); ok && !slices.Contains(roles, role) {
			roles = append(roles, role)
		}
	}

	for _, proc := range c.Procedures {
		for _, check := range proc.Checks {
			addRole(check.On)
		}
		for _, step := range proc.Steps {
			addRole(step.On)
		}
		for _, verification := range proc.Verify {
			addRole(verification.On)
		}
	}

	return roles
}

// warnProcedures warns of each procedure that changes something, but has no `verify` to confirm the change.
func (c *Config) warnProcedures() {
	for i, p := range c.Procedures {
		if p.Effect != "read" && len(p.Verify) == 0 {
			c.warnf("%s.verify: isn't set: alsbot can't confirm that `%s` has worked, and will say so after each run",
				at("procedures", i), p.Name)
		}
	}
}

// HasProcedure reports whether the config defines an operation with a name.
func (c *Config) HasProcedure(name string) bool {
	return slices.ContainsFunc(c.Procedures, func(p Procedure) bool { return p.Name == name })
}
