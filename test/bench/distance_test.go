//go:build full

package bench_test

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/crypto/ssh/knownhosts"

	"alsbot/sim/node"
)

const (
	katoTakes = 2 * time.Second
	roundTrip = 50 * time.Millisecond
	// loginTrips is how many round trips ssh takes to connect, log in and run a command.
	loginTrips = 8
)

// distance makes a simulated cluster as slow as a real one that is far away.
type distance struct {
	proxies map[string]string // the address that leads to each node, by its IP

	mu   sync.Mutex
	sent []time.Time // when something set out for a node
}

// moveAway slows down kato and the nodes' own ssh, and puts a proxy before each node. It returns the config with the proxies in it.
func (d *distance) moveAway(b *testing.B, yaml string, c *node.Cluster) string {
	b.Helper()
	raw, err := os.ReadFile(c.KnownHosts)
	must(b, err)
	known := string(raw)
	d.proxies = map[string]string{}
	for ip, addr := range c.Addresses() {
		waitFirst(b, c.Home(ip)+"/bin/kato", katoTakes)
		waitFirst(b, c.Path(ip, "/usr/bin/ssh"), loginTrips*roundTrip)
		d.proxies[ip] = d.proxy(b, addr)
		yaml = strings.ReplaceAll(yaml, addr+"\n", d.proxies[ip]+"\n")
		known = strings.ReplaceAll(known, knownhosts.Normalize(addr)+",", knownhosts.Normalize(d.proxies[ip])+",")
	}
	must(b, os.WriteFile(c.KnownHosts, []byte(known), 0o600))
	return yaml
}

// waitFirst makes a shell script sleep before it does anything.
func waitFirst(b *testing.B, script string, d time.Duration) {
	b.Helper()
	text, err := os.ReadFile(script)
	must(b, err)
	must(b, os.WriteFile(script, bytes.Replace(text, []byte("\n"), fmt.Appendf(nil, "\n/bin/sleep %g\n", d.Seconds()), 1), 0o755))
}

// proxy returns an address that leads to another, a round trip away.
func (d *distance) proxy(b *testing.B, to string) string {
	b.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(b, err)
	b.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			near, err := l.Accept()
			if err != nil {
				return
			}
			go d.connect(near, to)
		}
	}()
	return l.Addr().String()
}

func (d *distance) connect(near net.Conn, to string) {
	time.Sleep(roundTrip) // TCP's handshake takes one.
	far, err := net.Dial("tcp", to)
	if err != nil {
		_ = near.Close()
		return
	}
	go delay(near, far, func() {})
	delay(far, near, func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.sent = append(d.sent, time.Now())
	})
}

// delay passes on what it reads half a round trip later, without limiting the rate. It calls seen after each read.
func delay(to io.WriteCloser, from io.Reader, seen func()) {
	type packet struct {
		data []byte
		due  time.Time
	}
	underWay := make(chan packet, 1024)
	go func() {
		defer close(underWay)
		buf := make([]byte, 32<<10)
		for {
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			seen()
			underWay <- packet{bytes.Clone(buf[:n]), time.Now().Add(roundTrip / 2)}
		}
	}()
	for p := range underWay {
		time.Sleep(time.Until(p.due))
		_, _ = to.Write(p.data) // The other direction notices a connection that is gone.
	}
	_ = to.Close()
}

// trips counts the round trips in a row between two moments. What is sent while a kato works delays nobody, and is left out.
func (d *distance) trips(katoBegan []time.Time, from, to time.Time) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	sent := slices.DeleteFunc(slices.Clone(d.sent), func(t time.Time) bool {
		return slices.ContainsFunc(katoBegan, func(k time.Time) bool { return t.After(k) && t.Before(k.Add(katoTakes)) })
	})
	return inARow(sent, roundTrip, from, to)
}

// inARow returns the longest chain of things between two moments of which each began after the one before had ended.
func inARow(began []time.Time, each time.Duration, from, to time.Time) (n int) {
	for _, t := range slices.SortedFunc(slices.Values(began), time.Time.Compare) {
		if end := t.Add(each); !t.Before(from) && !end.After(to) {
			n, from = n+1, end
		}
	}
	return n
}
