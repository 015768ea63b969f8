//go:build full

package monitor_test

import (
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"alsbot/internal/ops/opstest"
)

func acceptedBy(t *testing.T, nagios, text string) {
	t.Helper()
	dir := t.TempDir()
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "objects.cfg"), []byte(text), 0o600))
	opstest.Must(t, os.WriteFile(filepath.Join(dir, "resource.cfg"), []byte("$USER1$=/usr/lib/nagios/plugins\n"), 0o600))
	main := "cfg_file=@/objects.cfg\nresource_file=@/resource.cfg\nlog_file=@/log\nobject_cache_file=@/cache\nstatus_file=@/status\ncommand_file=@/cmd\n" +
		"lock_file=@/lock\ntemp_file=@/temp\ntemp_path=@\nlog_archive_path=@\ncheck_result_path=@\nstate_retention_file=@/retention\nillegal_macro_output_chars=`~$&|'\"<>\n"
	me, err := user.Current()
	opstest.Must(t, err)
	// Started as root, Nagios would change to a user who may not read these files.
	main += "nagios_user=" + me.Uid + "\nnagios_group=" + me.Gid + "\n"
	file := filepath.Join(dir, "nagios.cfg")
	opstest.Must(t, os.WriteFile(file, []byte(strings.ReplaceAll(main, "@", dir)), 0o600))
	out, err := exec.Command(nagios, "-v", file).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "Total Warnings: 0") {
		t.Errorf("%v:\n%s", err, out)
	}
}

func TestNagiosAcceptsTheConfiguration(t *testing.T) {
	path, err := exec.LookPath("nagios4")
	if err != nil { // Debian's place is not on everybody's PATH.
		path, err = exec.LookPath("/usr/sbin/nagios4")
	}
	if err != nil {
		t.Fatal("nagios4 is not installed: scripts/setup installs it")
	}
	_, v := opstest.RunWithOutputs(t, opstest.Cluster(), "monitor nagios", nil)
	acceptedBy(t, path, v.Report)
}
