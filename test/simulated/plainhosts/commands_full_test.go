//go:build full

package plainhosts

import (
	"strings"
	"testing"
	"time"

	"alsbot/internal/runs"
	"alsbot/sim/bubble"
)

// This file needs the program uptime, which a base system lacks.

func TestOneDeadHostHindersNoRead(t *testing.T) {
	const who = "procedures: [{name: who, summary: s, effect: read, steps: [{name: ask, on: all, run: [id]}]}]"
	bubble.Test(t, onlyHosts(who), func(t *testing.T, b *bubble.Bubble) {
		ends(t, b, "status", runs.Succeeded, "All 3 hosts are healthy")
		matches(t, ends(t, b, "logs web2", runs.Succeeded, "no entries of web2").Next.Text, "web2 is a host.*logs ssh --node web2")
		b.Web.SetDown("web1", true)
		if err := b.Web.Fault("unhealthy@web2", "1"); err != nil {
			t.Fatal(err)
		}
		ends(t, b, "status", runs.Succeeded, `web1: unreachable: .* web2: nginx failed.*web3 +nginx runs +ok`)
		ends(t, b, "uptime", runs.Failed, `1 node didn't answer.*web3 .*load`)
		ends(t, b, "logs nginx", runs.Succeeded, `nginx on web2, web3. Not read: web1.*Address already in use`)
		ends(t, b, "logs ngnix --node web3", runs.Succeeded, "no entries of ngnix on web3")
		ends(t, b, "logs nginx --node web9", runs.Failed, "no node web9")
		if r := ends(t, b, "who", runs.Failed, "web1"); r.Steps[2].Exit == nil {
			t.Error("web3 wasn't read")
		}
		b.Sleep(11 * time.Minute)
		b.See(`❌ @web: web1 is unreachable`)
		if strings.Contains(b.Transcript(), "@web is unreachable") {
			t.Error("the cluster counts as unreachable while two hosts answer")
		}
		b.Web.SetDown("web2", true)
		b.Web.SetDown("web3", true)
		ends(t, b, "status", runs.Failed, "@web is unreachable: no host answers")
		b.Sleep(11 * time.Minute)
		b.See(`@web is unreachable since.*no other host answers`)
		b.Web.SetDown("web3", false)
		b.Sleep(6 * time.Minute)
		b.See(`@web is reachable again`)
	})
}
