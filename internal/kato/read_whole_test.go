package kato_test

import (
	"reflect"
	"strings"
	"testing"

	"alsbot/internal/kato"
	"alsbot/sim/katotest"
)

// Readers return everything or an error: each way to return less.

// A list of patches that is not as kato prints it is not whole: a record that stands
// where none can, a value of another kind.
func TestReadPatchesIsWholeOrAnError(t *testing.T) {
	const record = `[{"id":1,"name":"dea-memory","description":"x","severity":"required","roles":["dea"],"installed_on":[],"to_be_installed_on":["10.0.0.12"]}]`
	for name, text := range map[string]string{
		"a record flush left": "1 updates available to be installed.\n\nKnown updates:\nx: Y.\n  severity: optional\n  roles affected: dea\n",
		"no roles":            strings.Replace(katotest.PatchesB, "    roles affected: dea\n", "", 1),
		"nodes, and no roles": strings.Replace(katotest.PatchesC, "          roles affected:     router, controller\n", "", 1),
		"a name for a node":   strings.Replace(katotest.PatchesC, "installed on: 127.0.0.1\n", "installed on: 127.0.0.1, node-7\n", 1),
		"a role that is none": strings.Replace(katotest.PatchesB, "roles affected: dea\n", "roles affected: dea, Router!\n", 1),
		"a severity of 5":     strings.Replace(record, `"required"`, "5", 1),
		"no severity, but no": strings.Replace(record, `"required"`, "false", 1),
		"an ID that is none":  strings.Replace(record, `"id":1`, `"id":"one"`, 1),
		"a list for a text":   strings.Replace(record, `"x"`, `["x"]`, 1),
		"an IP that is none":  strings.Replace(record, "10.0.0.12", "node-7", 1),
		"an error beside it":  `{"patches":` + record + `,"error":"could not fetch the manifest"}`,
		"none, and an error":  `{"patches":[],"error":"could not fetch the manifest"}`,
		"a record of no name": strings.TrimSuffix(record, "]") + `,{"id":2}]`,
		"a name of two words": strings.Replace(record, "dea-memory", "dea memory", 1),
		"a text for a record": strings.TrimSuffix(record, "]") + `,"router-fix"]`,
		"a number for a node": strings.Replace(record, `["10.0.0.12"]`, "[12]", 1),
	} {
		if list, err := kato.ReadPatches([]byte(text)); err == nil {
			t.Errorf("%s: read as %+v", name, list)
		}
	}
	for name, text := range map[string]string{"as it is": record, "a severity of null": strings.Replace(record, `"required"`, "null", 1), "as text": katotest.PatchesB} {
		if _, err := kato.ReadPatches([]byte(text)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A count of none is held against the list too.
func TestPatchMismatchOfNone(t *testing.T) {
	list, err := kato.ReadPatches([]byte(strings.Replace(katotest.PatchesB, "2 updates", "0 updates", 1)))
	if err != nil || list.Mismatch() != "kato counts 0 updates but lists 2" {
		t.Errorf("got %q, %v", list.Mismatch(), err)
	}
}

// What stands behind a node's address and cannot be its roles is no list of
// roles, and a list with such a line is not whole.
func TestReadNodesRefusesSentences(t *testing.T) {
	for _, words := range []string{"dea is down", "base Dea", "is not reachable", "base d/a", ""} {
		got, err := kato.ReadNodes([]byte("10.0.0.10 " + words + "\n10.0.0.12 base dea\n"))
		if err == nil || len(got) != 2 || len(got[0].Roles) > 0 {
			t.Errorf("%q: got %+v, %v", words, got, err)
		}
		if got, err = kato.ReadNodes([]byte("10.0.0.10 " + words + "\n")); err == nil || len(got) > 0 {
			t.Errorf("%q alone: got %+v, %v", words, got, err)
		}
	}
}

// A role is no healthier than the processes below it. A role that the node does
// not have is none of its roles.
func TestStatusOfProcesses(t *testing.T) {
	for below, want := range map[string]kato.Condition{"router2g: RUNNING": "RUNNING", "router2g: FATAL": "FATAL", "router2g: STARTING": "STARTING"} {
		text := "Node 10.0.0.1\n  router RUNNING\n    " + below + "\n    other: RUNNING\n  dea not configured\n"
		got, err := kato.ReadStatus([]byte(text))
		if err != nil || !reflect.DeepEqual(got, kato.Status{"10.0.0.1": {"router": want}}) {
			t.Errorf("%s: %+v, %v", below, got, err)
		}
	}
}

// Only what stands below its heading is an application that was lost.
func TestReadImportLost(t *testing.T) {
	const ended = "Import complete.\n"
	for text, want := range map[string]struct {
		lost   string
		unread bool
	}{
		"The following apps could not be redeployed:\n  web\n\n  shop\n" + ended:    {"web shop", false},
		"  error getting sizes\n" + ended:                                           {"", false},
		"  web\n" + ended:                                                           {"", true},
		"The following apps could not be redeployed:\n  web\n" + ended + "  shop\n": {"web", true},
	} {
		in, err := kato.ReadImport([]byte(text))
		if strings.Join(in.Lost, " ") != want.lost || (err != nil) != want.unread {
			t.Errorf("%q: %q, %q", text, in.Lost, err)
		}
	}
}

// Noise is skipped, but for a line of the log or of the progress that tells bad
// news.
func TestNoise(t *testing.T) {
	for line, noise := range map[string]bool{
		"error getting sizes":                                                        true,
		"2014-09-01 10:00:00 error getting sizes":                                    true,
		"[info] reading the status":                                                  true,
		"[debug] (12339) contacting 10.0.0.12":                                       true,
		"-----> Reading the status":                                                  true,
		"Contacting 10.0.0.12...":                                                    true,
		"10.0.0.12: contacting the supervisor...":                                    true,
		"contacting 10.0.0.12 ...   ok":                                              true,
		"stdin: is not a tty":                                                        true,
		"mesg: /dev/pts/0: Inappropriate ioctl for device":                           true,
		"bash: warning: setlocale: LC_ALL: cannot change locale (en_US.UTF-8)":       true,
		"Warning: Permanently added '10.0.0.12' (ECDSA) to the list of known hosts.": true,
		"Welcome to Ubuntu 12.04.5 LTS (GNU/Linux 3.8.0-44-generic x86_64)":          true,
		" * Documentation:  https://help.ubuntu.com/":                                true,
		"12 packages can be updated.":                                                true,
		"[info] 10.0.0.12 is unreachable":                                            false,
		"[debug] skipping 10.0.0.12":                                                 false,
		"-----> Reading the status failed":                                           false,
		"[info] 10.0.0.12: No route to host":                                         false,
		"-----> 10.0.0.12 did not answer":                                            false,
		"Skipping 10.0.0.12...":                                                      false,
		"10.0.0.12: timed out connecting... ok":                                      false,
		"[warn] 10.0.0.12":                                                           false,
		"10.0.0.12 is not there":                                                     false,
		"Warning: 10.0.0.12 is not there":                                            false,
		"bash: warning: setlocale: LC_ALL: cannot change locale (en_US.UTF-8): 10.0.0.12 is not there":     false,
		"Permanently removed '10.0.0.12' from the list of known hosts. Welcome to Ubuntu: it is not there": false,
	} {
		got, err := kato.ReadStatus([]byte("Node 10.0.0.10\n  base RUNNING\n" + line + "\n"))
		if (err == nil) != noise || !got.Of("10.0.0.10", "base").Healthy() {
			t.Errorf("%q: %+v, %v", line, got, err)
		}
	}
}
