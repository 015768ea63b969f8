package kato

import (
	"fmt"
	"strings"
	"testing"
)

// Layouts that a real kato may have, and answers that look like them and must not be taken for good news.

func TestATitleAboveAStatus(t *testing.T) {
	t.Parallel()
	const status = "Node 10.0.0.10\n  router RUNNING\n"
	for title, read := range map[string]bool{"Cluster status": true, "ROLE    STATE": true, "=====": true, "Status of 4 nodes:": true,
		"mysql FATAL somewhere": false, "2 of 4 nodes answered": false, "Some nodes are unreachable": false, "[10.0.0.11]": false} {
		if s, err := ReadStatus([]byte(title + "\n" + status)); (err == nil) != read {
			t.Errorf("%q: %v, %v", title, s, err)
		}
	}
	if s, err := ReadStatus([]byte("Cluster status\n")); err == nil {
		t.Errorf("a title alone is read as %v", s)
	}
}

func TestNodesWithoutTheRoleBase(t *testing.T) {
	t.Parallel()
	nodes, err := ReadNodes([]byte("10.0.0.10 controller primary router\n10.0.0.11 [filesystem, mysql]\n"))
	if err != nil || fmt.Sprint(nodes) != "[{10.0.0.10 [controller primary router] []} {10.0.0.11 [filesystem mysql] []}]" {
		t.Errorf("%v, %v", nodes, err)
	}
}

func TestRolesFromProcesses(t *testing.T) {
	t.Parallel()
	nodes, err := ReadNodeConfig([]byte(`{"10.0.0.11":{"roles":{"base":"START","mysql":"START","redis":"STOP","oracledb":"START"}}}`))
	if err != nil {
		t.Fatal(err)
	}
	const well = `{"10.0.0.11":{"systail":"RUNNING","mysql":"RUNNING","mysql_node":"RUNNING","redis_server":"RUNNING",` +
		`"redis_node":"RUNNING","oracledb_node":"RUNNING","novel":"RUNNING"}}`
	for process, want := range map[string]string{
		"":              "",
		"redis_node":    "redis is STOPPED",
		"mysql_node":    "mysql is PARTLY RUNNING",
		"redis_server":  "mysql is PARTLY RUNNING, redis is PARTLY RUNNING",
		"oracledb_node": "oracledb is STOPPED",
		"novel":         "base is PARTLY RUNNING",
	} {
		processes, err := ReadProcessStates([]byte(strings.Replace(well, `"`+process+`":"RUNNING"`, `"`+process+`":"STOPPED"`, 1)))
		roles := processes.ByRole(nodes)
		var bad []string
		for _, role := range nodes[0].Roles {
			if is := roles.Of("10.0.0.11", role); !is.Healthy() {
				bad = append(bad, role+" is "+string(is))
			}
		}
		if err != nil || strings.Join(bad, ", ") != want {
			t.Errorf("%s is stopped: %q, %v", process, bad, err)
		}
	}
	for _, out := range []string{"", "{}", "[]", `{"error":{"x":"RUNNING"}}`, `{"10.0.0.11":{"mysql":"fine"}}`, `{"10.0.0.11":{}}`, well[:60]} {
		s, unread := ReadProcessStates([]byte(out))
		if n, err := ReadNodeConfig([]byte(out)); err == nil || unread == nil {
			t.Errorf("%q is read as %v or %v", out, n, s)
		}
	}
}

func TestWaysToSayThatNoPatchWaits(t *testing.T) {
	t.Parallel()
	for line, none := range map[string]bool{"Your system is up to date.": true, "There are no updates available.": true,
		"No patches to install": true, "  All patches have been applied.": true, "0 updates are available for 3.4.2.": true,
		"Your system is not up to date.": false, "No updates could be fetched.": false, "Checking for updates": false} {
		if list, err := ReadPatches([]byte(line + "\n")); (err == nil) != none {
			t.Errorf("%q: %+v, %v", line, list, err)
		}
	}
}

func TestAVersionAmongOtherWords(t *testing.T) {
	t.Parallel()
	for out, want := range map[string]string{"kato version 3.4.2 (build 1187)\n": "3.4.2", "Stackato v3.6.1 on 10.0.0.10\nruby 1.9.3p484\n": "3.6.1",
		"kato 3.4.2, ruby 1.9.3\n": "", "cannot load rubygems 1.8.23\n": "", "kato version 3.4": ""} {
		if got, err := ReadVersion([]byte(out)); (err == nil) != (want != "") || err == nil && got != want {
			t.Errorf("%q: %q, %v", out, got, err)
		}
	}
}
