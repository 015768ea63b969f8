package archives_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
)

func TestWhichFilesLeaveTheirHost(t *testing.T) {
	now := time.Date(2027, time.January, 10, 12, 0, 0, 0, time.UTC)
	offloaded := func(a *backups.Archive) { a.Gone = "offloaded" }

	// Each row has four nightly dumps with a copy each, the oldest first. A dump that "leaves" stays as a copy.
	for _, tt := range []struct {
		name    string
		daily   int
		onHost  int
		changes map[int]func(*backups.Archive)
		want    string
	}{
		{name: "without keep_on_host", daily: 3, want: "goes stays stays stays"},
		{name: "one file on the host", daily: 3, onHost: 1, want: "goes leaves leaves stays"},
		{name: "two files on the host", daily: 3, onHost: 2, want: "goes leaves stays stays"},
		{name: "keep_on_host keeps no more than keep", daily: 1, onHost: 3, want: "goes goes goes stays"},
		{name: "the last restored one stays on the host", daily: 3, onHost: 1,
			changes: map[int]func(*backups.Archive){1: func(a *backups.Archive) { a.Restored = now }},
			want:    "goes stays leaves stays"},
		{name: "one that a run needs stays on the host", daily: 3, onHost: 1,
			changes: map[int]func(*backups.Archive){0: func(a *backups.Archive) { a.Held = true }},
			want:    "stays leaves leaves stays"},
		{name: "a suspect one replaces none", daily: 3, onHost: 1,
			changes: map[int]func(*backups.Archive){3: func(a *backups.Archive) { a.Verdict = backups.Suspect }},
			want:    "leaves leaves stays stays"},
		{name: "copies count for their days", daily: 3, onHost: 1,
			changes: map[int]func(*backups.Archive){1: offloaded, 2: offloaded},
			want:    "goes stays stays stays"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			all := make([]backups.Archive, 4)
			for i := range all {
				id := fmt.Sprint("b", i)
				all[i] = backups.Archive{Run: id, Of: id, Node: "db1", Path: "/backups/" + id, File: "shop", Scheduled: true,
					Source: &source.Part{Kind: source.MariaDB, Database: "shop"}, Verdict: backups.Verified,
					At:     now.AddDate(0, 0, i-len(all)),
					Copies: []backups.Copy{{Place: "/copies/" + id}}}
				if change := tt.changes[i]; change != nil {
					change(&all[i])
				}
			}

			decisions := archives.DecidePruning(backups.Keep{Daily: tt.daily}, tt.onHost, backups.OnNodes(all), all, now)

			var got []string
			for _, a := range all {
				switch decision := decisions[a.Run]; {
				case decision.Remove:
					got = append(got, "goes")
				case decision.Leaves:
					got = append(got, "leaves")
				default:
					got = append(got, "stays")
				}
			}
			if got := strings.Join(got, " "); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}
