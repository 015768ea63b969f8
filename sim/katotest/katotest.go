// Package katotest has answers of kato, and ways to damage them, for the tests of its readers and of the operations.
package katotest

import "strings"

// These are answers of `kato patch status`: in its three layouts, and as JSON.
const (
	PatchesA = "  2 updates available to be installed.\n\n  Known updates for Stackato 2.10.4:\n    dea-memory-usage-reporting: Fix the reporting of stackato stats usage on the DEA end.\n      severity: required\n      roles affected: dea\n\n    vsphere-autoscaling-fix: Fix VSphere autoscaling behavior.\n      severity: required\n      roles affected: controller, primary\n"
	PatchesB = "2 updates available to be installed.\n\nKnown updates:\n  dea-memory-usage-reporting: Fix the reporting of helion stats usage on the DEA end.\n    severity: required\n    roles affected: dea\n\n  vsphere-autoscaling-fix: Fix VSphere autoscaling behavior.\n    severity: required\n    roles affected: controller, primary\n"
	PatchesC = "  2 updates are available for 3.4.2.\n\n      aok-endpoint-fix: Correct aok endpoint redirecting to custom uri\n          patch id:           1\n          roles affected:     router, controller\n          installed on:       none\n          to be installed on: 127.0.0.1\n\n      logs-endpoint-fix: Allow custom logs endpoint\n          patch id:           2\n          roles affected:     controller\n          installed on:       127.0.0.1\n          to be installed on: none\n"
	PatchesJ = "Checking for updates...\n[{\"id\":1,\"name\":\"dea-memory-usage-reporting\",\"description\":\"...\",\"severity\":\"required\",\n  \"roles\":[\"dea\"],\"installed_on\":[],\"to_be_installed_on\":[\"10.0.0.12\"]}]\n"
)

// StatusText is an answer of `kato status` in which some roles are not running.
const StatusText = "Node 10.0.0.10\n  base                RUNNING\n  controller          RUNNING\n  router              STARTING\n    router2g: FATAL\nNode 10.0.0.11\n  base                RUNNING\n  filesystem          STOPPED\n"

// Noisy adds the lines that are known to appear between those of any output.
func Noisy(text string) string {
	var b strings.Builder
	b.WriteString("stdin: is not a tty\r\n")
	for _, l := range strings.SplitAfter(text, "\n") {
		b.WriteString(strings.ReplaceAll(l, "\n", "\x1b[0m\r\n"))
		b.WriteString("2014-09-01 error getting sizes\n")
	}
	return b.String()
}

// Cuts calls read with every beginning of the text, and with the text with
// noise in it.
func Cuts(text string, read func(cut string, whole bool)) {
	for i := range len(text) + 1 {
		read(text[:i], i == len(text))
	}
	read(Noisy(text), true)
}

// ImportText is the output of an import that could not redeploy every app.
const ImportText = "-----> Importing from /mnt/nas/b.tgz\n10.0.0.10: importing main-db...            ok\n10.0.0.11: importing mysql...              failed\n" +
	"-----> Redeploying apps\nredeploying shop...                        ok\nredeploying wiki...                        failed\n" +
	"The following apps could not be redeployed:\n  wiki\n  blog\nImport complete.\n"
