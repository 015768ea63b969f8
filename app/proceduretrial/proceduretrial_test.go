package proceduretrial_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/app/proceduretrial"
	"alsbot/internal/config"
	"alsbot/jobs"
)

const trials = `
- {command: customers dump, answers: {list the dump: {output: "3; TABLE DATA public customers"}}, want: succeeded, says: "verified: list the dump"}
- {command: customers dump, answers: {is the database up: {exit: 2}}, want: stopped, says: the database must accept connections}
- {command: customers dump, answers: {write the dump: {exit: 1, output: No space left on device}, list the dump: {output: TABLE DATA}}, want: failed, says: No space left}
- {command: customers dump, want: failed, says: doesn't match}
- {command: customers dump, answers: {list the dump: {output: TABLE DATA}, read the whole dump: {exit: 1}}, want: failed, says: whole dump}
- {command: customers restore abcdefghij, answers: {count the customers: {output: "4211"}}, want: succeeded}
- {command: customers restore abcdefghij, answers: {count the customers: {output: "0"}}, want: failed}
- {command: certificate rotate, want: succeeded}
- {command: certificate rotate, answers: {does the key fit: {exit: 1}}, want: stopped}
- {command: certificate rotate, answers: {is it valid now: {exit: 1}}, want: stopped}
- {command: certificate rotate, answers: {is it valid for a month: {exit: 1}}, want: succeeded}
- {command: certificate rotate, answers: {compare what it serves: {exit: 1}}, want: failed}
- {command: dea reboot 10.0.0.12, nodes: {10.0.0.10: [primary], 10.0.0.12: [dea]}, answers: {is it a DEA: {output: READY}, has it restarted: {output: READY}}, want: succeeded}
- {command: dea reboot 10.0.0.12, nodes: {10.0.0.10: [primary], 10.0.0.12: [dea]}, answers: {is it a DEA: {output: "NOT READY: dea"}}, want: stopped}
- {command: dea reboot 10.0.0.13, nodes: {10.0.0.10: [primary], 10.0.0.12: [dea]}, want: refused, says: the cluster has no node 10.0.0.13}
- {command: export cluster, want: refused, says: only procedures}
`

// The procedures that teams start from are accepted, and judged as their files say.
func TestProceduresToStartFrom(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "config.yaml")
	if err := os.WriteFile(file, []byte("procedures_dir: ../../deploy/procedures\n"+tried), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(cfg.Procedures) != 4 {
		t.Fatalf("%d procedures", len(cfg.Procedures))
	}
	try := func(text string) (bool, string) {
		name := filepath.Join(dir, "trials.yaml")
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		good, err := proceduretrial.Run(cfg, name, &out)
		if err != nil {
			return false, err.Error()
		}
		return good, out.String()
	}
	if good, said := try(trials); !good {
		t.Error(said)
	}
	if good, said := try("- {command: customers dump, want: succeeded}"); good || !strings.HasPrefix(said, "WRONG  customers dump: failed: ") {
		t.Error(said)
	}
	if good, said := try("- {comand: customers dump}"); good || !strings.Contains(said, "docs/reference/procedures.md") {
		t.Error(said)
	}
}

// An open request is valid only while its procedure has the Definition that the request has stored.
func TestCopiedProceduresKeepTheirDefinition(t *testing.T) {
	file := filepath.Join(t.TempDir(), "config.yaml")
	if err := os.WriteFile(file, []byte("procedures_dir: ../../test/releases/1.0.0/procedures\n"+tried), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg, err := config.Load(file, nil)
	if err != nil {
		t.Fatal(err)
	}
	all, bad := jobs.Commands(cfg)
	if len(bad) > 0 {
		t.Fatal(bad)
	}
	for name, stored := range map[string]string{
		"certificate rotate": "b36af119ab97", "customers dump": "88faee85e3e7", "customers restore": "b1ef4918259a", "dea reboot": "db1c34ea8539",
	} {
		if op, _ := all.Find(name); op.Definition != stored {
			t.Errorf("%s has the definition %q, and release 1.0.0 stored %q", name, op.Definition, stored)
		}
	}
}

const tried = `
slack: {app_token: xapp-1, bot_token: xoxb-1}
access: {viewer: ["*"], operator: [U123], approver: [S0LEADS]}
clusters: [{name: prod, core: 10.0.0.10:22, user: helion, identity_file: id, known_hosts: hosts, channel: C0PROD}]
`
