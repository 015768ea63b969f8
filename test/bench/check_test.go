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
	fewSources, manySources := configWithSources(b, 300), configWithSources(b, 3000)
	tooMany := configOfRanges(b, 50)
	processorTime := func(config string) float64 {
		cmd := exec.Command(f.bin, "check", "--config", config)
		timeOf(b, cmd)
		return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
	}
	for range rounds() {
		beside := f.growth.add("`check` of 100 clusters of 50 hosts, processor time", seconds, processorTime(many))
		beside("10 clusters of 50 hosts", processorTime(few), goal{most: 15})
		beside = f.growth.add("`check` of 3,000 hosts with a source each, processor time", seconds, processorTime(manySources))
		beside("300 hosts", processorTime(fewSources), goal{most: 12})
		refusal := timeOfRefusal(b, f.bin, tooMany)
		beside = f.growth.add("the refusal of a config with 50 ranges of 9,999 hosts, processor time", seconds, refusal)
		beside("the limit", 0.25, goal{most: 1})
	}
}

// timeOfRefusal returns the processor time in which `alsbot check` refuses a config for its number of hosts.
func timeOfRefusal(b *testing.B, program, config string) float64 {
	b.Helper()
	cmd := exec.Command(program, "check", "--config", config)
	if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(string(out), "the limit") {
		b.Fatalf("%v\n%.1000s", err, out)
	}
	return (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds()
}

// configWithSources writes a config of one cluster in which each host has a backup source of its own, and returns its path.
func configWithSources(b *testing.B, count int) string {
	b.Helper()
	var addresses []string
	var hosts, sources strings.Builder
	for i := range count {
		addresses = append(addresses, addressOf(i))
		fmt.Fprintf(&hosts, "      - {name: h%d, address: %q, roles: [web]}\n", i, addressOf(i))
		fmt.Fprintf(&sources, "        - {paths: [/srv/%d], on: h%[1]d}\n", i)
	}
	return writeConfig(b, fmt.Sprintf("  - name: web\n    hosts:\n%s    backup:\n      sources:\n%s", &hosts, &sources), addresses)
}

// configOfRanges writes a config of one cluster with some ranges of 9,999 hosts, and returns its path.
func configOfRanges(b *testing.B, count int) string {
	b.Helper()
	var cluster strings.Builder
	cluster.WriteString("  - name: web\n    hosts:\n")
	for i := range count {
		fmt.Fprintf(&cluster, "      - r%dh[1:9999]\n", i)
	}
	return writeConfig(b, cluster.String(), nil)
}

func addressOf(host int) string { return fmt.Sprintf("127.1.%d.%d:2222", host/200, 1+host%200) }

// configOfHosts writes a config of plain hosts with their host keys, and returns its path. Each cluster has the last host of the
// cluster before it, and neighbours have different windows and rules of approval.
func configOfHosts(b *testing.B, clusters int) string {
	b.Helper()
	var addresses []string
	var config strings.Builder
	for i := range clusters {
		fmt.Fprintf(&config, "  - name: c%d\n    approval: {quorum: %d}\n    windows: [Sat 0%[2]d:00-05:00]\n    hosts:\n", i, 1+i%2)
		for k := range hostsInCluster {
			number := i*(hostsInCluster-1) + k
			addresses = append(addresses, addressOf(number))
			fmt.Fprintf(&config, "      - {name: h%d, address: %q}\n", number, addressOf(number))
		}
	}
	return writeConfig(b, config.String(), addresses)
}

// writeConfig writes a config with the YAML of some clusters, a key, and the host keys of some addresses. It returns the config's path.
func writeConfig(b *testing.B, clusters string, addresses []string) string {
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
	config.WriteString(clusters)
	for _, address := range addresses {
		fmt.Fprintln(&known, knownhosts.Line([]string{address}, hostKey))
	}

	for name, text := range map[string]string{
		"config.yaml": config.String(), "known_hosts": known.String(), "key": string(pem.EncodeToMemory(identity)),
	} {
		must(b, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	return filepath.Join(dir, "config.yaml")
}
