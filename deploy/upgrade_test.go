//go:build full

package deploy_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/sim/scene"
	"alsbot/sim/sweep"
)

// serve starts the bot by the unit's command line, as its user and in its directory.
const serve = `cat >/tmp/serve <<'END'
#!/bin/sh
cd /
exec setpriv --reuid alsbot --regid alsbot --init-groups $(sed -n 's/^ExecStart=\(.*\) \$SERVE_ARGS/\1/p' /usr/lib/systemd/system/alsbot.service)
END
chmod +x /tmp/serve
/tmp/serve >>/tmp/bot.log 2>&1 </dev/null &
echo $! >/tmp/bot.pid
for i in $(seq 600); do ! alsbot --config /etc/alsbot/config.yaml runs >/dev/null 2>&1 || exit 0; sleep 0.1; done
cat /tmp/bot.log; exit 1`

const halt = `pid=$(cat /tmp/bot.pid); kill $pid; for i in $(seq 600); do kill -0 $pid 2>/dev/null || exit 0; sleep 0.1; done; exit 1`

// A package is upgraded, and rolled back, while a command runs on a node: the command
// runs once, and its run ends as if nothing had been.
func TestARunLivesThroughAnUpgrade(t *testing.T) {
	sweep.Nightly(t)
	s := start(t, filepath.Dir(built(t, "*.deb")))
	sc, err := scene.Start(scene.Options{Dir: t.TempDir(), Patience: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := sc.Close(); err != nil {
			t.Error(err)
		}
	})
	config, err := os.ReadFile(sc.Config)
	if err != nil {
		t.Fatal(err)
	}
	text := strings.NewReplacer(filepath.Join(sc.Dir, "alsbot.db"), "/var/lib/alsbot/alsbot.db", filepath.Join(sc.Dir, "alsbot.sock"), "/run/alsbot/alsbot.sock",
		sc.Cluster.IdentityFile, "/etc/alsbot/id", sc.Cluster.KnownHosts, "/etc/alsbot/known_hosts").Replace(string(config))
	s.run("dpkg --no-triggers --install /packages/*.deb")
	s.run("cat >/etc/alsbot/config.yaml <<'END'\n" + text + "\nEND\ncp " + sc.Cluster.IdentityFile + " /etc/alsbot/id; cp " + sc.Cluster.KnownHosts +
		" /etc/alsbot/known_hosts; chown alsbot /etc/alsbot/id /etc/alsbot/known_hosts; install -d -o alsbot /run/alsbot")
	s.run(serve)
	t.Cleanup(func() { s.run(halt) })

	export := func(during func()) {
		t.Helper()
		if err := sc.Cluster.Fault("slow", "1s:data export"); err != nil {
			t.Fatal(err)
		}
		before := strings.Count(sc.Workspace.Transcript(scene.Prod), "export cluster @prod  succeeded")
		if _, err := sc.Workspace.Say(t.Context(), scene.Ann, scene.Prod, "/als export cluster"); err != nil {
			t.Fatal(err)
		}
		called, _ := sc.Cluster.Called("data", "export")
		for n := len(called); len(called) == n; called, _ = sc.Cluster.Called("data", "export") {
			time.Sleep(50 * time.Millisecond)
		}
		during()
		if err := sc.Cluster.Fault("slow", ""); err != nil {
			t.Fatal(err)
		}
		for end := time.Now().Add(2 * time.Minute); strings.Count(sc.Workspace.Transcript(scene.Prod), "export cluster @prod  succeeded") == before; time.Sleep(100 * time.Millisecond) {
			if time.Now().After(end) {
				t.Fatalf("the export hasn't succeeded:\n%s\n%s", sc.Workspace.Transcript(scene.Prod), s.run("cat /tmp/bot.log"))
			}
		}
	}
	s.run(newer)
	export(func() { s.run("dpkg --no-triggers --install /tmp/newer.deb"); s.run(halt); s.run(serve) })
	export(func() { s.run("dpkg --no-triggers --install /packages/*.deb"); s.run(halt); s.run(serve) })
	if called, err := sc.Cluster.Called("data", "export"); err != nil || len(called) != 2 {
		t.Errorf("kato exported %d times for 2 runs: %v", len(called), err)
	}
}
