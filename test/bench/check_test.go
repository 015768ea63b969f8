//go:build full

package bench_test

import (
	"crypto/ed25519"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/knownhosts"
)

const hostsInCluster = 50

// checkOfManyHosts measures whether the work of `alsbot check` grows in proportion to the hosts.
func checkOfManyHosts(b *testing.B, f *figures) {
	few, many := configOfHosts(b, 10), configOfHosts(b, 100)
	processorTime := func(config string) float64 {
		cmd := exec.Command(f.bin, "check", "--config", config)
		timeOf(b, cmd)
		return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	}
	for range rounds() {
		beside := f.add("`check` of 100 clusters of 50 hosts, processor time", seconds, processorTime(many))
		beside("10 clusters of 50 hosts", processorTime(few), goal{most: 15})
	}
}

// configOfHosts writes a config of plain hosts with their host keys, and returns its path. Each cluster has the last host of the
// cluster before it, and neighbours have different windows and rules of approval.
func configOfHosts(b *testing.B, clusters int) string {
	b.Helper()
	dir := b.TempDir()
	public, private, err := ed25519.GenerateKey(nil)
	must(b, err)
	hostKey, err := ssh.NewPublicKey(public)
	must(b, err)
	identity, err := ssh.MarshalPrivateKey(private, "")
	must(b, err)
	var config, known strings.Builder
	fmt.Fprintf(&config, `slack: {bot_token: xoxb-bench, app_token: xapp-bench}
store: {path: %[1]s/alsbot.db}
admin: {socket: %[1]s/alsbot.sock}
access: {viewer: ["*"], operator: [S0OPS], approver: [S0LEADS]}
defaults: {kind: hosts, user: deploy, identity_file: %[1]s/key, known_hosts: %[1]s/known_hosts, channel: C0PROD}
clusters:
`, dir)
	for i := range clusters {
		fmt.Fprintf(&config, "  - name: c%d\n    approval: {quorum: %d}\n    windows: [Sat 0%[2]d:00-05:00]\n    hosts:\n", i, 1+i%2)
		for k := range hostsInCluster {
			number := i*(hostsInCluster-1) + k
			address := fmt.Sprintf("127.1.%d.%d:2222", number/200, 1+number%200)
			fmt.Fprintf(&config, "      - {name: h%d, address: %q}\n", number, address)
			fmt.Fprintln(&known, knownhosts.Line([]string{address}, hostKey))
		}
	}
	for name, text := range map[string]string{
		"config.yaml": config.String(), "known_hosts": known.String(), "key": string(pem.EncodeToMemory(identity)),
	} {
		must(b, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return filepath.Join(dir, "config.yaml")
}
