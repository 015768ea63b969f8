//go:build full

package hosts

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"alsbot/sim/sweep"
	"alsbot/test/system/hostbed"
	"alsbot/test/system/hostbot"
)

// Each node listens on an address of its own, so the ports can be fixed.
const webPort, adminPort = "18080", "18081"

const throughHAProxy = `roll:
  max_unavailable: 50%
  drain:   [{name: leave the pool, on: lb1, run: [lbctl, drain, "{NODE}"]}]
  healthy: [{name: it serves, on: lb1, run: [busybox, wget, -q, -O, /dev/null, "http://{ADDRESS}:` + webPort + `/"], patience: 2m}]
  undrain: [{name: join the pool, on: lb1, run: [lbctl, ready, "{NODE}"]}]
`

// lbctl sets the state of a server, and waits until it has no connection.
const lbctl = `#!/bin/sh
ask() { echo "$1" | busybox nc ADMIN; }
[ -z "$(ask "set server web/$2 state $1")" ] || exit 1
until [ "$1" = ready ] || [ "$(ask "show stat" | grep "^web,$2," | cut -d, -f5)" = 0 ]; do sleep 0.1; done
`

func ipOf(n *hostbed.Node) string {
	ip, _, _ := net.SplitHostPort(n.Address) // A node's address has a port.
	return ip
}

// startHAProxy puts HAProxy in front of a web server on each of some nodes, and returns its URL. HAProxy neither checks the servers
// nor repeats a request, so only the drain keeps requests away from a host that reboots.
func startHAProxy(balancer *hostbed.Node, servers []*hostbed.Node) string {
	config := fmt.Sprintf("global\n stats socket ipv4@%s:%s level admin\n maxconn 100\n nbthread 1\n"+
		"listen web\n mode http\n bind %[1]s:%[3]s\n retries 0\n timeout connect 1m\n timeout client 1m\n timeout server 1m\n",
		ipOf(balancer), adminPort, webPort)
	for _, n := range servers {
		config += fmt.Sprintf(" server %s %s:%s\n", n.Name, ipOf(n), webPort)
		n.Run(`mkdir -p /var/www; printf %s "$1" >/var/www/index.html; echo "$2" >>/etc/rc.local; $2 >/dev/null 2>&1`,
			n.Name, "busybox httpd -h /var/www -p "+ipOf(n)+":"+webPort)
	}
	balancer.Write("/etc/haproxy.cfg", config)
	balancer.Write("/usr/bin/lbctl", strings.Replace(lbctl, "ADMIN", ipOf(balancer)+" "+adminPort, 1))
	balancer.Run("/usr/sbin/haproxy -D -f /etc/haproxy.cfg >/dev/null 2>&1")
	return "http://" + ipOf(balancer) + ":" + webPort + "/"
}

// served returns the name of the host that answers a request.
func served(t *testing.T, url string) (string, error) {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		return "", err
	}
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the answer is %s", response.Status)
	}
	name, err := io.ReadAll(response.Body)
	return string(name), err
}

func TestAClientOfHAProxySeesNoFailedRequestDuringARoll(t *testing.T) {
	sweep.Nightly(t)
	if _, err := exec.LookPath("/usr/sbin/haproxy"); err != nil {
		t.Fatal("HAProxy isn't installed")
	}
	s := newSiteWith(t, hostbot.Options{Hosts: 6, Balancer: true, Cluster: throughHAProxy})
	servers := s.Nodes[:6]
	url := startHAProxy(s.Nodes[6], servers)
	s.Publish(hostbed.Security, hostbed.Kernel(newKernel)...)

	var client sync.WaitGroup
	var failures []error
	requests := 0
	rolled := make(chan struct{})
	stopClient := sync.OnceFunc(func() {
		close(rolled)
		client.Wait()
	})
	defer stopClient()
	client.Go(func() {
		for {
			select {
			case <-rolled:
				return
			case <-time.After(10 * time.Millisecond):
			}
			requests++
			if _, err := served(t, url); err != nil {
				failures = append(failures, err)
			}
		}
	})
	s.patch("os patch @web", "Rebooted 6")
	stopClient()
	if len(failures) > 0 || s.MostDown() > 3 {
		t.Errorf("%d hosts were down at once, and of %d requests these have failed: %v", s.MostDown(), requests, failures)
	}

	// All six are back in the pool. A host that goes down without a drain makes one of six requests fail.
	servers[0].Run("pkill -f '^busybox httpd'; while pgrep -f '^busybox httpd'; do sleep 0.1; done")
	answers := map[string]bool{}
	for range servers {
		name, _ := served(t, url) // A request that fails has the name "".
		answers[name] = true
	}
	if len(answers) != len(servers) || !answers[""] {
		t.Errorf("after the roll and the end of web1's server, the answers are %v", answers)
	}
}
