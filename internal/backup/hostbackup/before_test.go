package hostbackup_test

import (
	"strings"
	"testing"

	"alsbot/internal/backup/archives"
	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/model/backups"
)

// The request is of Sunday 10 January, 12:00 UTC, which is 21:00 in Tokyo.
func TestWhatBeforeMakesOfARequest(t *testing.T) {
	history := []backups.Archive{backupOf("second", shop, 1, onDB2), backupOf("saturday", shop, 1), backupOf("friday", shop, 2, suspect),
		backupOf("thursday", shop, 3), backupOf("files", folder("/srv/shop"), 3)}

	for _, tt := range []struct{ arguments, want string }{
		{"latest --of shop --node db1 --before today", "restore saturday --node db1 --of shop @web"},
		{"latest --of shop --before yesterday --beside", "restore thursday --beside --of shop @web"},
		{"latest --of shop --node db1 --before Sat 21:00", "restore thursday"},
		{"latest --of shop --node db1 --before Sat 21:01", "restore saturday"},
		{"latest --of shop --node db1 --before Sat 12:01 UTC", "restore saturday"},
		{"latest --replace --before 2 days ago", "restore files --replace @web"},
		{"thursday --before today", "restore thursday @web"},

		// These need several backups, and get a time that means the same tomorrow.
		{"latest --file /srv/shop/a --before 2 days ago", `restore latest --before "Fri 2027-01-08 21:00 JST" --file`},
		{"latest --missing --before yesterday", `restore latest --before "Sat 2027-01-09 00:00 JST" --missing`},

		{"latest --of shop --before last month", `the oldest is from 2027-01-07 21:00 JST. To use that one, type ` +
			"`backups restore latest --before \"Thu 2027-01-07 21:01 JST\" --of shop @web`"},
		{"latest --of shop --node db2 --before yesterday", "the oldest is from 2027-01-09"},
		{"latest --before tomorrow", "hasn't come yet. Type a time in the past"},
		{"latest --before lunch", "isn't a time. Type a time in the past"},
		{"saturday --before yesterday", "isn't before"},
	} {
		c := clusterWith(history...)
		c.Zone = "Asia/Tokyo"
		r, err := archives.WithBackupID(hostbackup.Restore, restoreRequest(t, tt.arguments), c)

		got := r.Command()
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, tt.want) {
			t.Errorf("%s: got %s, want %s", tt.arguments, got, tt.want)
		}
	}
}

func TestSeveralBackupsEndAtBefore(t *testing.T) {
	files := folder("/srv/shop")
	c := clusterWith(backupOf("newer", files, 1, adopted), backupOf("older", files, 3, adopted))

	// Adopted names the backups that a request loads.
	for _, arguments := range []string{"--missing", "--file /srv/shop/a"} {
		loaded := hostbackup.Adopted(restoreRequest(t, "latest --before yesterday "+arguments), c)
		if len(loaded) != 1 || loaded[0].Run != "older" {
			t.Errorf("%s loads %v", arguments, loaded)
		}
	}
}

func adopted(a *backups.Archive) { a.AdoptedFrom = "/copies" }
