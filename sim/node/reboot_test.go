package node_test

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"alsbot/sim/node"
)

// The test only asks which file a name leads to. It runs none of them, so a broken guard harms nothing.
func TestCommandsThatChangeTheRealMachineAreOutOfReach(t *testing.T) {
	c, err := node.Start(node.Options{Dir: filepath.Join(t.TempDir(), "a name (with brackets)"), Hosts: true})
	must(t, err)
	defer c.Close()
	client := dial(t, c, "web1")
	for _, name := range []string{"shutdown", "reboot", "poweroff", "halt", "systemctl", "apt", "apt-get", "apt-mark", "dpkg", "sudo"} {
		script := strings.ReplaceAll(`command -v X; sudo -n sh -c 'command -v X'; echo /sbin/X; echo /usr/sbin/X
			echo /bin/X; echo "/usr/bin/X"; (PATH=$PATH:/sbin:/usr/sbin; command -v X)
			(PATH=/usr/sbin:/sbin:$PATH; command -v X); PATH='/sbin:/usr/bin'; command -v X`, "X", name)
		overSSH, _ := exec(t, client, script, "")
		var called strings.Builder
		c.Do(t.Context(), node.Command{Node: "web1", User: c.User, Argv: []string{"sh", "-c", script}, Out: &called})
		paths := strings.Split(strings.TrimSpace(overSSH+called.String()), "\n")
		if len(paths) != 2*9 {
			t.Errorf("%s is at %q", name, paths)
		}
		for _, path := range paths {
			if file, err := filepath.EvalSymlinks(path); err != nil || !strings.HasPrefix(file, c.Path("web1", "/")) {
				t.Errorf("%s leads to %s: %v", name, path, err)
			}
		}
	}
}

func TestARestoredLinkStaysOnItsNode(t *testing.T) {
	c := start(t, node.Options{Hosts: true})
	client := dial(t, c, "web1")
	elsewhere := t.TempDir()

	for link, confined := range map[string]string{
		"/srv/shop":        c.Path("web1", "/srv/shop"),
		"/var/www/uploads": c.Path("web1", "/var/www/uploads"),
		elsewhere:          elsewhere,
	} {
		out, _ := exec(t, client, "echo link="+url.QueryEscape(link)+":%2Ftarget", "")
		want(t, out, "link="+url.QueryEscape(confined)+":%2Ftarget\n")
	}
}

func TestAPlainHostHasNoKatoAndABootIDOfItsOwn(t *testing.T) {
	c := start(t, node.Options{Hosts: true})
	if out, status := katoOn(t, c, "web1", "status"); status != 127 {
		t.Errorf("kato exits with %d: %s", status, out)
	}
	ours, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	must(t, err)
	seen := map[string]bool{string(ours): true}
	for name := range c.Addresses() {
		id, _ := exec(t, dial(t, c, name), "cat /proc/sys/kernel/random/boot_id", "")
		if len(id) != len(ours) || seen[id] {
			t.Errorf("%s has the boot ID %q", name, id)
		}
		seen[id] = true
	}
}

func TestAReboot(t *testing.T) {
	for fault, says := range map[string]string{"": "active\n", "unhealthy": "failed\n", "never": "active\n"} {
		t.Run("boot="+fault, func(t *testing.T) {
			t.Parallel()
			c := start(t, node.Options{Hosts: true})
			must(t, c.Fault("boot@web2", fault))
			before, err := c.BootID("web2")
			must(t, err)
			session, err := dial(t, c, "web2").NewSession()
			must(t, err)
			// Only a node's own shutdown is started, whatever the PATH is.
			if session.Run("sudo -n "+c.Path("web2", "/sbin/shutdown")+" -r now && sleep 600") == nil {
				t.Fatal("a command has outlived the reboot")
			}
			for id := before; id == before || fault != "never" && state(t, c).Faults["down@web2"] != ""; time.Sleep(10 * time.Millisecond) {
				id, err = c.BootID("web2")
				must(t, err)
			}
			if fault == "never" {
				want(t, state(t, c).Faults["down@web2"], "yes")
			}
			must(t, c.Fault("down@web2", ""))
			out, _ := exec(t, dial(t, c, "web2"), "systemctl is-active nginx", "")
			want(t, out, says)
		})
	}
}
