package smallteam

import (
	"testing"

	"alsbot/sim/node"
	"alsbot/sim/scene"
)

// A bad nginx reaches staging together with fixes of the libraries that it loads. People only approve the weekly request.
func TestInnocentLibrariesReachProductionInTheSameWeek(t *testing.T) {
	play(t, func(m team) {
		for _, host := range hosts {
			m.must(m.Web.SetPackages(host, []node.Package{
				{Name: "libc6", Installed: "1", Candidate: "2", Security: true},
				{Name: "nginx", Installed: "1", Candidate: "2", Security: true, Bad: "2", Harm: "breaks=nginx"},
				{Name: "openssl", Installed: "1", Candidate: "2", Security: true},
			}))
		}
		m.SleepUntil(at(sunday, 3))
		m.See("@leads The update to nginx 2 broke nginx on stage1, and was undone")
		m.SleepUntil(at(wednesday, 9))
		m.Press(scene.Bob, "Approve", "@production")
		m.SleepUntil(at(wednesday+1, 5))
		for _, host := range hosts {
			all, err := m.Web.Packages(host)
			m.must(err)
			if got := all[0].Installed + all[1].Installed + all[2].Installed; got != "212" || len(m.Web.LostServices(host)) > 0 {
				m.t.Errorf("%s has the versions %s, and lacks %v", host, got, m.Web.LostServices(host))
			}
		}
	})
}
