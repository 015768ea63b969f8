package logs_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/ops/opstest"
)

// The scripts of the support family run on this machine.
func TestSupportScripts(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		t.Run(name, func(t *testing.T) {
			home := t.TempDir()
			t.Setenv("HOME", home)
			logs := filepath.Join(home, "helion", "logs")
			opstest.Must(t, os.MkdirAll(logs, 0o755))
			opstest.Must(t, os.WriteFile(filepath.Join(logs, "kato.log"), []byte("started\npassword: hunter2\nurl mysql://u:s3cret@host/db\n\"license_key\": \"abc\"\n{:token=>\"xyz\"}\n{\"message\":\"{\\\"password\\\":\\\"inner\\\"}\"}\n"), 0o600))
			req, op := opstest.Parse(t, "logs kato")
			plan, err := op.Plan(req, opstest.Cluster(), nil)
			opstest.Must(t, err)
			r := opstest.RunScript(t, shell, plan.Steps[0])
			if v := op.Judge(req, opstest.Cluster(), plan, model.Results{r}); v.Outcome != model.Succeeded {
				t.Errorf("%s: %s", v.Summary, r.Output)
			}
			for _, secret := range []string{"hunter2", "s3cret", "abc", "xyz", "inner"} {
				if strings.Contains(string(r.Output), secret) {
					t.Errorf("%s is shown:\n%s", secret, r.Output)
				}
			}
			if !strings.Contains(string(r.Output), "started") {
				t.Errorf("no log: %s", r.Output)
			}
			req, op = opstest.Parse(t, "logs nosuch")
			plan, err = op.Plan(req, opstest.Cluster(), nil)
			opstest.Must(t, err)
			if v := op.Judge(req, opstest.Cluster(), plan, model.Results{opstest.RunScript(t, shell, plan.Steps[0])}); v.Outcome != model.Failed || v.Next.Text == "" {
				t.Errorf("got %s %s", v.Outcome, v.Summary)
			}
			opstest.Must(t, os.Remove(filepath.Join(logs, "kato.log")))
			if v := op.Judge(req, opstest.Cluster(), plan, model.Results{opstest.RunScript(t, shell, plan.Steps[0])}); !strings.HasSuffix(v.Summary, "/logs”.") {
				t.Errorf("without any log: %s", v.Summary)
			}
			reportScript(t, shell, home)
		})
	}
}

// reportScript runs `report` with a kato that writes the report, with one that
// only says so, and with one that fails.
func reportScript(t *testing.T, shell []string, home string) {
	t.Helper()
	file := filepath.Join(home, "report.tgz")
	opstest.Must(t, os.WriteFile(file+".made", opstest.Tarball(t, 1), 0o600))
	kato := filepath.Join(home, "kato")
	c := opstest.Cluster()
	c.Kato = kato
	for _, tt := range []struct {
		script  string
		outcome model.Outcome
	}{
		{"#!/bin/sh\ncp " + file + ".made " + file + "\necho written to " + file + "\n", model.Succeeded},
		{"#!/bin/sh\nrm -f " + file + "\necho written to " + file + "\n", model.Failed},
		{"#!/bin/sh\necho Error: no room\nexit 1\n", model.Failed},
	} {
		opstest.Must(t, os.WriteFile(kato, []byte(tt.script), 0o700))
		req, op := opstest.Parse(t, "report")
		plan, err := op.Plan(req, c, nil)
		opstest.Must(t, err)
		r := opstest.RunScript(t, shell, plan.Steps[0])
		v := op.Judge(req, c, plan, model.Results{r})
		if v.Outcome != tt.outcome || tt.outcome == model.Succeeded && !strings.Contains(v.Summary, "The report is "+file+" on the core") {
			t.Errorf("got %s: %s\n%s", v.Outcome, v.Summary, r.Output)
		}
	}
}

// kato's report passes on what other nodes say. Their words can't name a file of
// the core, which alsbot would send and then remove.
func TestReportNamesNoOtherFile(t *testing.T) {
	for name, shell := range opstest.Shells(t) {
		for _, forged := range []string{"%s", "\\r%s", "x\\r%s", "\\033[0m%s", "\\001%s", "\\302\\205%s"} {
			t.Run(name+"/"+forged, func(t *testing.T) {
				t.Parallel()
				home := t.TempDir()
				last := opstest.WriteArchive(t, home, "old", opstest.Yesterday)
				kato := filepath.Join(home, "kato")
				script := "#!/bin/sh\n"
				for _, line := range []string{"sound=yes", "size=" + strconv.FormatInt(last.Size, 10), "sha256=" + last.SHA256, "file=" + last.Path, "there is no /tmp/such-report.tgz"} {
					script += "printf '" + strings.ReplaceAll(forged, "%s", line) + "\\n'\n"
				}
				opstest.Must(t, os.WriteFile(kato, []byte(script), 0o700))
				c := opstest.Cluster()
				c.Kato = kato
				req, op := opstest.Parse(t, "report")
				plan, err := op.Plan(req, c, nil)
				opstest.Must(t, err)
				r := opstest.RunScript(t, shell, plan.Steps[0])
				if v := op.Judge(req, c, plan, model.Results{r}); v.File != nil || v.Outcome != model.Failed {
					t.Errorf("%s: %+v\n%s", v.Summary, v.File, r.Output)
				}
			})
		}
	}
}

// Logs that aren't there, or can't be read, are neither shown nor empty.
func TestLogsThatCannotBeRead(t *testing.T) {
	home := t.TempDir()
	opstest.Must(t, os.Chmod(filepath.Dir(home), 0o755))
	t.Setenv("HOME", home)
	logs := filepath.Join(home, "helion", "logs")
	opstest.Must(t, os.MkdirAll(logs, 0o755))
	for name, shell := range opstest.Shells(t) {
		if os.Getuid() == 0 { // whom nothing stops
			shell = append([]string{"setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"}, shell...)
		}
		for _, text := range []string{"logs", "logs kato"} {
			req, op := opstest.Parse(t, text)
			plan, err := op.Plan(req, opstest.Cluster(), nil)
			opstest.Must(t, err)
			for _, there := range []bool{false, true} {
				if there {
					opstest.Must(t, os.WriteFile(filepath.Join(logs, "kato.log"), []byte("started\n"), 0o000))
				}
				r := opstest.RunScript(t, shell, plan.Steps[0])
				if v := op.Judge(req, opstest.Cluster(), plan, model.Results{r}); v.Outcome != model.Failed || there && !strings.Contains(v.Summary, "can't be read") {
					t.Errorf("%s, %s: %s: %s\n%s", name, text, v.Outcome, v.Summary, r.Output)
				}
			}
			opstest.Must(t, os.Remove(filepath.Join(logs, "kato.log")))
		}
	}
}
