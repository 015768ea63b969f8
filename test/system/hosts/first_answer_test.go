//go:build full

package hosts

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	wiring "alsbot/app"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// newcomer is an ordinary user with a directory, an SSH config and alsbot's program.
type newcomer struct {
	t   *testing.T
	dir string
}

const nobody = 65534

func newNewcomer(t *testing.T, b *hostbed.Bed) newcomer {
	t.Helper()
	built := hostbot.Program(t)
	dir, err := os.MkdirTemp("", "newcomer-") // The path of a socket has to be short.
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	n := newcomer{t, dir}
	settings := ""
	for _, node := range b.Nodes {
		host, port, _ := net.SplitHostPort(node.Address)
		settings += fmt.Sprintf("Host %s\n HostName %s\n Port %s\n", node.Name, host, port)
	}
	n.write("ssh_config", settings+"Host *\n User deploy\n IdentityFile id\n UserKnownHostsFile known_hosts\n")
	for name, from := range map[string]string{"alsbot": built, "id": b.IdentityFile, "known_hosts": b.KnownHosts} {
		n.write(name, n.read(from))
	}
	if err := os.Chown(dir, nobody, nobody); err != nil {
		t.Fatal(err)
	}
	return n
}

func (n newcomer) read(path string) string {
	n.t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		n.t.Fatal(err)
	}
	return string(content)
}

// write has another process write a file, because a program can't start while a child of this process still has it open.
func (n newcomer) write(name, text string) {
	n.t.Helper()
	cmd := exec.Command("sh", "-c", `cat >"$1" && chmod 700 "$1" && chown "$2" "$1"`, "sh", filepath.Join(n.dir, name), fmt.Sprint(nobody))
	cmd.Stdin = strings.NewReader(text)
	if output, err := cmd.CombinedOutput(); err != nil {
		n.t.Fatalf("writing %s: %v: %s", name, err, output)
	}
}

func (n newcomer) command(words string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(n.dir, "alsbot"), strings.Fields(words)...)
	cmd.Dir = n.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + n.dir, "ALSBOT_ADMIN__LISTEN=127.0.0.1:0"}
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}, Pdeathsig: syscall.SIGKILL}
	return cmd
}

// types runs a command line, and checks its exit status and its output.
func (n newcomer) types(words string, status int, patterns ...string) {
	n.t.Helper()
	cmd := n.command(words)
	output, _ := cmd.CombinedOutput()
	n.t.Logf("$ alsbot %s\n%s", words, output)
	if got := cmd.ProcessState.ExitCode(); got != status {
		n.t.Fatalf("the exit status is %d, want %d", got, status)
	}
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?s)" + pattern).Match(output) {
			n.t.Errorf("that output lacks %q", pattern)
		}
	}
}

// awaits repeats a command line until its output has a text.
func (n newcomer) awaits(words, text string) {
	n.t.Helper()
	for until := time.Now().Add(2 * time.Minute); ; time.Sleep(100 * time.Millisecond) {
		output, _ := n.command(words).CombinedOutput()
		if bytes.Contains(output, []byte(text)) {
			return
		}
		if time.Now().After(until) {
			n.t.Fatalf("alsbot %s never prints %q:\n%s", words, text, output)
		}
	}
}

func TestAnOrdinaryUserPatchesAHostWithoutSlack(t *testing.T) {
	t.Parallel()
	b := hostbed.New(t, "web1", "web2")
	b.Install(append(hostbed.Kernel(oldKernel), hostbed.Package{Name: "app", Version: "1"})...)
	b.Publish(hostbed.Security, hostbed.Package{Name: "app", Version: "2"})
	me := newNewcomer(t, b)

	me.types("init --ssh-config ssh_config web1 web2", 0, `^Wrote config.yaml[^\n]*\n\nStart.*  alsbot serve\n  alsbot do os status\n$`)
	me.types("check --connect", 0, "alsbot runs without Slack", "checks passed")
	var log bytes.Buffer
	serve := me.command("serve")
	serve.Stderr = &log
	if err := serve.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = serve.Process.Signal(syscall.SIGTERM)
		err := serve.Wait()
		if err != nil || !strings.Contains(log.String(), "runs without Slack") || strings.Contains(log.String(), "ERROR") {
			t.Errorf("alsbot has ended with %v, and has logged:\n%s", err, &log)
		}
	}()
	me.awaits("do clusters", "@servers")
	me.types("do os status", 0, "1 security update is waiting on web1 and web2")
	me.types("do os patch --node web1", 1, "Connect Slack", `approval: \{effects: \[\]\}`)
	me.types("do os patch @all", 1, "approvals need Slack")
	me.types("do plan os patch --node web1", 0, "app 1 → 2")
	me.types("nagios alsbot", 0)

	heard := make(chan struct{}, 100)
	outside := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { heard <- struct{}{} }))
	defer outside.Close()
	config := strings.Replace(me.read(filepath.Join(me.dir, "config.yaml")), "# approval:", "approval:", 1)
	me.write("config.yaml", config+"schedules: [{name: often, cluster: servers, cron: '*/2 * * * * *', command: os status web2}]\n"+
		"notify: [{name: hook, url: "+outside.URL+"}]\n")
	me.types("reload", 0)
	me.awaits("do schedule list", "often")
	me.types("do os patch --node web1", 0, "Installed app on web1")
	if one, other := b.Nodes[0].Versions()["app"], b.Nodes[1].Versions()["app"]; one != "2" || other != "1" {
		t.Errorf("web1 has the version %s, and web2 has %s", one, other)
	}
	select {
	case <-heard:
	case <-time.After(2 * time.Minute):
		t.Error("the failure of a schedule doesn't reach the webhook")
	}
	me.types("do schedule pause often", 0)
	me.types("daily", 0, "security update missing on web2")
	for until := time.Now().Add(2 * time.Minute); !strings.Contains(me.metrics(), "\nalsbot_outbox_rows 0\n"); time.Sleep(time.Second) {
		if time.Now().After(until) {
			t.Fatalf("messages pile up for Slack:\n%s", me.metrics())
		}
	}
}

// metrics returns the metrics of the running alsbot.
func (n newcomer) metrics() string {
	n.t.Helper()
	answer, err := wiring.AtSocket(filepath.Join(n.dir, "alsbot.sock")).Get("http://alsbot/metrics")
	if err != nil {
		n.t.Fatal(err)
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	if err != nil {
		n.t.Fatal(err)
	}
	return string(text)
}
