package plainhosts

import (
	"errors"
	"os"
	"regexp"
	"strings"
	"testing"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
	"alsbot/sim/node"
	"alsbot/sim/sweep"
)

func TestScreensShowOldCodeAndAreNotGreenWhileItIsUnknown(t *testing.T) {
	sweep.Slow(t)
	bubble.Test(t, onlyHosts(noApproval+"watch: {every: 0}"), func(t *testing.T, b *bubble.Bubble) {
		err := b.Web.ReplaceLibrary("web2", "zlib1g")
		for _, host := range []string{"web1", "web2", "web3"} {
			err = errors.Join(err, b.Web.SetPackages(host, []node.Package{{Name: "zlib1g", Installed: "2", Candidate: "2"}}))
		}
		if err != nil {
			t.Fatal(err)
		}
		ends(t, b, "os status", runs.Succeeded, "Old code still runs in nginx on web2")
		said := screens(t, b)
		for _, name := range []string{"status", "daily", "clusters", "Home"} {
			if !regexp.MustCompile("ld code still runs in nginx on web2|web2: works; old code in nginx").MatchString(said[name]) {
				t.Errorf("%s doesn't name the old code:\n%s", name, said[name])
			}
			lacks(t, said[name], "✅ .?@web")
		}

		ends(t, b, "os patch", runs.Succeeded, "Restarted nginx on web2")
		for _, text := range screens(t, b) {
			lacks(t, text, "ld code")
		}

		if err := os.Remove(b.Web.Path("web3", "/proc/1/maps")); err != nil {
			t.Fatal(err)
		}
		ends(t, b, "os status", runs.Succeeded, "unknown whether old code runs on web3")
		said = screens(t, b)
		if !strings.Contains(said["daily"], "web3 may run old code") {
			t.Errorf("the daily report doesn't say what is unknown:\n%s", said["daily"])
		}
		lacks(t, said["Home"]+said["clusters"], "✅ .?@web")
	})
}
