package service

import (
	"strings"
	"testing"
	"time"
)

func TestWhichHostsSetupBacksUp(t *testing.T) {
	longAgo, night, today := time.Unix(1, 0), time.Unix(2, 0), time.Unix(3, 0)
	good := func(host string) Backup { return Backup{Host: host, At: night, IsGood: true} }
	type changes = map[string]time.Time

	for _, tt := range []struct {
		name    string
		backups []Backup
		changed changes
		want    string
	}{
		{"nothing is new", []Backup{good("web1"), good("web2")}, changes{"web1": longAgo, "web2": longAgo}, ""},
		{"a new host", []Backup{good("web1"), {Host: "web2"}}, changes{"web1": longAgo, "web2": today}, "web2"},
		{"a new host with only stacks", []Backup{good("web1")}, changes{"web1": longAgo, "web2": today}, "web2"},
		{"an old host without stacks", []Backup{good("web1")}, changes{"web1": longAgo, "web2": longAgo}, ""},
		{"a new source on one host", []Backup{good("web1"), good("web2")}, changes{"web1": today, "web2": longAgo}, "web1"},
		{"a new location", []Backup{good("web1"), good("web2")}, changes{"": today, "web1": today, "web2": today}, "all"},
		{"a cluster of ALS", []Backup{good("")}, changes{"": today}, "all"},
		{"a cluster of ALS with its backup", []Backup{good("")}, changes{"": longAgo}, ""},
	} {
		hosts, isWholeCluster := hostsToBackUp(tt.backups, tt.changed)

		got := strings.Join(hosts, ",")
		if isWholeCluster {
			got = "all"
		}
		if got != tt.want {
			t.Errorf("%s: setup backs up %q, want %q", tt.name, got, tt.want)
		}
	}
}
