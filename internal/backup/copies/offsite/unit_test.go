package offsite

import (
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"alsbot/internal/config"
)

func TestTheRuleIsThatOfTheShippedUnit(t *testing.T) {
	s := readService([]string{"../../../../deploy"})
	if box := s.sandbox(); !slices.Equal(box.readOnly, shipped.readOnly) || !slices.Equal(box.private, shipped.private) {
		t.Errorf("the unit has %+v, and the rule has %+v", box, shipped)
	}
	if !s.uses("/etc/alsbot/config.yaml") || s.uses("/home/ann/config.yaml") {
		t.Error("the unit should use only its own config")
	}
	for dir, want := range map[string]bool{"/srv/a/b": false, "/homes": false, "/home/a/": true, "/var/tmp": true, "/srv/../etc/a": true} {
		if OutsideSandbox(dir) != want {
			t.Errorf("OutsideSandbox(%q) should be %v", dir, want)
		}
	}
}

func TestDropInsChangeTheWarnings(t *testing.T) {
	for _, row := range []struct{ dir, dropIn, want string }{
		{"s3://bucket/a", "", ""},
		{"/home/a b", "", "ReadWritePaths='-/home/a b'"},
		{"/home/a b/c", "ReadWritePaths=-/etc/a \\\n '-/home/a b'", ""},
		{"/home/a", "ReadWritePaths=-/home/a\nReadWritePaths=", "read-only"},
		{"/home/a", "ProtectHome=no", ""},
		{"/home/absent", "ReadWritePaths=/home/absent", "minus sign"},
		{"/tmp/a", "ReadWritePaths=/tmp/a", "hides"},
		{"/tmp/a", "PrivateTmp=false", ""},
		{"/tmp/a", "BindPaths=/tmp/a", ""},
		{"/srv/a", "ProtectSystem=strict", "Set ProtectSystem=full"},
		{"/var/lib/alsbot/a", "ProtectSystem=strict", ""},
		{"/srv/a", "ProtectSystem=strict\nReadWritePaths=/srv/a", "Set ProtectSystem=full"},
		{"/srv/a", "ReadWritePaths=/mnt/former", "sudo rm"},
		{"/srv/a", "ReadWritePaths=/srv/a\nMemoryMax=1G", "Remove it"},
	} {
		folder := t.TempDir()
		if err := errors.Join(os.Mkdir(folder+"/alsbot.service.d", 0o700),
			os.WriteFile(folder+"/alsbot.service.d/a.conf", []byte("[Service]\n"+row.dropIn+"\n"), 0o600)); err != nil {
			t.Fatal(err)
		}
		var cfg config.Config
		cfg.Store.Snapshots.To = []string{row.dir}
		got := strings.Join(readService([]string{"../../../../deploy", folder}).warnings(&cfg), "\n")
		if !strings.Contains(got, row.want) || (got == "") != (row.want == "") {
			t.Errorf("%+v: got %q", row, got)
		}
	}
}
