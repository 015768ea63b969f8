package config_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/config"
)

// Each mistake in a procedure is reported with its place and what to write.
func TestMistakesInProcedures(t *testing.T) {
	const ok = "procedures: [{name: db dump, summary: s, effect: change, params: [{name: NAME, kind: name}], steps: [{name: a, run: [pg_dump, \"{NAME}\"]}]}]\n"
	load(t, minimal+ok)
	for _, tt := range []struct{ old, new, want string }{
		{"name: db dump", "name: DB dump", "isn't a command"},
		{"effect: change", "effect: chnge", "did you mean change?"},
		{"effect: change", "effect: change, clusters: [stage]", `"stage" isn't configured; the clusters are: prod`},
		{"effect: change", "effect: change, parallel: true", "parallel: is only for procedures with the effect read"},
		{"kind: name}]", "kind: nam}]", "did you mean name?"},
		{"kind: name}]", "kind: one_of}]", "set both or neither"},
		{"kind: name}]", "kind: name, pattern: \"a(\"}]", "isn't a regular expression"},
		{"name: NAME, kind", "name: RUN, kind", `"RUN" is taken`},
		{"\"{NAME}\"", "\"{NAM}\"", "{NAM} isn't a param (did you mean NAME?)"},
		{"[pg_dump, \"{NAME}\"]", "[\"{NAME}\"]", "can't be the command itself"},
		{"[pg_dump, \"{NAME}\"]", "[sh, -c, \"rm {NAME}\"]", "where a shell would read it"},
		{"[pg_dump, \"{NAME}\"]", "[sh, -ec, \"rm ${NAME}\"]", "where a shell would read it"},
		{"[pg_dump, \"{NAME}\"]", "[sudo, sh, -c, \"rm {NAME}\"]", "where a shell would read it"},
		{"[pg_dump, \"{NAME}\"]", "[]", "is required"},
		{"{name: a, run", "{name: a, on: rol:dea, run", "isn't a place"},
		{"{name: a, run", "{name: a, on: \"{NAME}\", run", "with a param of kind ip"},
		{"steps: [", "steps: [{name: a, run: [b]}, ", "appears twice"},
		{"steps: [", "verify: [{name: v, run: [w], expect: {match: \"[\"}}], steps: [", "isn't a regular expression"},
		{"steps: [", "checks: [{name: v, run: [w], level: halt}], steps: [", "should be one of stop, warn"},
	} {
		text := strings.Replace(ok, tt.old, tt.new, 1)
		if text == ok {
			t.Fatalf("%s isn't there", tt.old)
		}
		_, err := config.Load(write(t, minimal+text), nil)
		if err == nil || !strings.Contains(err.Error(), tt.want) || !strings.Contains(err.Error(), ".yaml:12: ") {
			t.Errorf("%s: got %v, want %s", tt.new, err, tt.want)
		}
	}
}

func TestMistakesInBackupParams(t *testing.T) {
	const ok = `procedures: [{name: db load, summary: s, effect: destroy, params: [{name: DUMP, kind: backup, files: db-*.dump}], ` +
		`steps: [{name: a, run: [pg_restore, "{DUMP}"]}]}]` + "\n"
	load(t, minimal+ok)
	for _, tt := range []struct{ old, new, want string }{
		{", files: db-*.dump", "", "params[0].files: must be a pattern"},
		{"db-*.dump", "/mnt/nas/db-*.dump", "without its directory"},
		{"db-*.dump", `"db-[.dump"`, "params[0].files: must be a pattern"},
		{"kind: backup", "kind: name", "goes with the kind backup"},
		{"dump}]", "dump}, {name: MORE, kind: backup, files: x}]", "a procedure takes one backup"},
		{"effect: destroy", "effect: read", "use effect: change"},
		{`, "{DUMP}"`, "", "no step uses {DUMP}"},
		{"steps: [", `checks: [{name: c, run: [ls, "{DUMP}"]}], steps: [`, "checks[0].run: can't use {DUMP}"},
		{"steps: [", `verify: [{name: v, run: [ls, "{DUMP}"]}], steps: [`, "verify[0].run: can't use {DUMP}"},
		{"{name: a, ", `{name: a, produces: "/mnt/{DUMP}-{RUN}", `, "steps[0].produces: can't use {DUMP}"},
	} {
		_, err := config.Load(write(t, minimal+strings.Replace(ok, tt.old, tt.new, 1)), nil)
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %s", tt.new, err, tt.want)
		}
	}
}

// Secrets and results are found by the names of steps.
func TestMistakesInHooks(t *testing.T) {
	for text, want := range map[string]string{
		"hooks: [{around: export cluster, before: [{name: dump, run: [a]}]}, {around: export cluster, after: [{name: dump, run: [b]}]}]\n": `hooks[1].after[0].name: "dump" appears twice`,
		"procedures: [{name: db look, summary: s, effect: read, steps: [{name: a, run: [psql], secret: hunter2}]}]\n":                      "procedures[0].steps[0].secret: can't be sent",
	} {
		if _, err := config.Load(write(t, minimal+text), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %s", err, want)
		}
	}
	load(t, minimal+"hooks: [{around: export cluster, before: [{name: dump, run: [a]}]}, {around: restart, before: [{name: dump, run: [b]}]}]\n")
}

func TestProceduresDir(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"a.yaml":  "name: one\nsummary: s\neffect: read\nsteps: [{name: a, run: [id]}]\n",
		"b.yaml":  "- {name: two, summary: s, effect: read, steps: [{name: a, run: [id]}]}\n- {name: three, summary: s, effect: read, steps: [{name: a, run: [id]}]}\n",
		"c.yaml":  "# nothing yet\n",
		"d.yaml~": "name: [",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := load(t, minimal+"procedures_dir: "+dir+"\n")
	if len(c.Procedures) != 3 || c.Procedures[2].Name != "three" {
		t.Errorf("%+v", c.Procedures)
	}
	if err := os.WriteFile(filepath.Join(dir, "e.yaml"), []byte("name: one\nsummary: s\neffect: read\nstep: []\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := config.Load(write(t, minimal+"procedures_dir: "+dir+"\n"), nil)
	for _, want := range []string{"e.yaml:1: procedures[3].name: \"one\" appears twice", "e.yaml:4: ", "isn't a key (did you mean steps?)"} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("no %q in %v", want, err)
		}
	}
}
