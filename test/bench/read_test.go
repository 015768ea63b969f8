//go:build full

package bench_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"alsbot/sim/node"
	"alsbot/sim/scene"
)

// standIn replaces kato with a shell script, so the benchmark measures the way
// to the node and back, not the simulator.
func standIn(b *testing.B, script string) func(string, *node.Cluster) string {
	b.Helper()
	return func(yaml string, c *node.Cluster) string {
		path := filepath.Join(c.Home(c.Core), "kato-stand-in")
		must(b, os.WriteFile(path, []byte("#!/bin/sh\n"+script), 0o755))
		return strings.Replace(yaml, "    addresses:\n", "    kato: "+path+"\n    addresses:\n", 1)
	}
}

const saysVersion = "echo 2.10.6\n"

// bareSSH returns a warm connection to the core.
func bareSSH(b *testing.B, c *node.Cluster) *ssh.Client {
	b.Helper()
	return dial(b, c.Addr(c.Core), c.User, c.IdentityFile)
}

// warmRead measures from `version` to the answer, beside one
// bare exec through the same login shell and two calls of the Web API.
func warmRead(b *testing.B, f *figures) {
	h := furnish(b, f.bin, "http", standIn(b, saysVersion))
	h.start()
	client := bareSSH(b, h.scene.Cluster)
	kato := filepath.Join(h.scene.Cluster.Home(h.scene.Cluster.Core), "kato-stand-in")
	slack := &http.Client{}
	baseline := func() {
		session, err := client.NewSession()
		must(b, err)
		out, err := session.Output(`exec "$SHELL" -l -c 'exec ` + kato + ` version' </dev/null 2>&1`)
		must(b, err)
		v := url.Values{"channel": {scene.Elsewhere}, "text": {string(out)},
			"blocks": {`[{"type":"section","text":{"type":"mrkdwn","text":"baseline"}}]`}}
		v.Set("ts", call(b, slack, h.scene.Workspace.APIURL()+"chat.postMessage", v))
		call(b, slack, h.scene.Workspace.APIURL()+"chat.update", v)
	}
	h.run("version") // dials
	for i := range 30 * rounds() {
		ours := timed(1, func() { h.say(scene.Ann, "version"); h.answered(i + 2) })
		time.Sleep(10 * time.Millisecond) // lets the work after an answer finish
		f.add("warm read, command to answer", seconds, ours)("baseline", timed(1, baseline), goal{})
		time.Sleep(10 * time.Millisecond)
	}
}

const people = 50

// crowd has 50 people type ten reads each, of a kato that takes 50 ms.
func crowd(b *testing.B, f *figures) {
	const each = 10
	for range rounds() {
		calls := filepath.Join(b.TempDir(), "calls")
		h := furnish(b, f.bin, "socket", standIn(b, "echo >>"+calls+"; sleep 0.05; "+saysVersion))
		h.start()
		acks := make([]float64, people*each)
		took := timed(1, func() {
			var wg sync.WaitGroup
			for who := range people {
				wg.Go(func() {
					for i := range each {
						acks[who*each+i] = timed(1, func() { h.say(fmt.Sprint("U0CROWD", who), "version") })
					}
				})
			}
			wg.Wait()
			h.answered(len(acks))
		})
		h.stop()
		if n := strings.Count(h.scene.Workspace.Transcript(scene.Prod), "2.10.6"); n < len(acks) {
			b.Fatal(n, "answers have the version")
		}
		lines, err := os.ReadFile(calls)
		must(b, err)
		f.add("50 people at once, slowest acknowledgement", seconds, slices.Max(acks))("bound", 1, goal{most: 1})
		f.add("… their 500 reads answered", seconds, took)("bound", 30, goal{most: 1})
		f.add("… calls of kato", count, float64(len(lines)))("one a read", people*each, goal{})
	}
}

// call makes one call of the Web API and returns the message's ts.
func call(b *testing.B, client *http.Client, to string, v url.Values) string {
	b.Helper()
	ctx, cancel := context.WithTimeout(b.Context(), patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to, strings.NewReader(v.Encode()))
	must(b, err)
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	req.Header.Set("Authorization", "Bearer xoxb-scene")
	resp, err := client.Do(req)
	must(b, err)
	defer func() { _ = resp.Body.Close() }()
	var said struct {
		OK    bool
		Error string
		TS    string
	}
	must(b, json.NewDecoder(resp.Body).Decode(&said))
	if !said.OK {
		b.Fatal(fmt.Errorf("%s: %s", to, said.Error))
	}
	return said.TS
}
