package source

import "testing"

func TestOwnSecretsStayOutOfAnArchive(t *testing.T) {
	configured := Secrets{Paths: []string{"/home/ops/.ssh/id_ed25519", "/srv/bot/alsbot.db"}, Names: []string{"/srv/bot/alsbot.db.*"}}
	for _, c := range []struct {
		listed, file      string
		onOwn, onAnyOther bool
	}{
		{"/etc", "/etc/alsbot/id_ed25519", true, true},
		{"/", "/etc/systemd/system/alsbot.service.d/tokens.conf", true, true},
		{"/etc", "/etc/alsbot-notes", false, false},
		{"/home", "/home/ops/.ssh/id_ed25519", true, false},
		{"/home", "/home/ops/.ssh/id_ed25519.pub", false, false},
		{"/home", "/home/ann/alsbot-keys-20270105-120000.tgz", true, false},
		{"/link-to-srv", "/srv/bot/alsbot.db", true, false},
		{"/srv", "/srv/bot/alsbot.db.output/1", true, false},
	} {
		for isOwn, want := range map[bool]bool{true: c.onOwn, false: c.onAnyOther} {
			patterns := configured.On(isOwn).Patterns([]string{c.listed})
			if isLeftOut := (Source{Exclude: patterns}).ExcludedBy(c.file) != ""; isLeftOut != want {
				t.Errorf("%s is left out: %t, on the alsbot host: %t", c.file, isLeftOut, isOwn)
			}
		}
	}
}
