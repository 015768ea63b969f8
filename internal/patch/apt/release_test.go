//go:build full

package apt_test

import (
	"encoding/csv"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"alsbot/internal/patch/apt"
	"alsbot/test/system/hostbed"
)

// lastDays returns the last day of support of each release that has a date in a column of Debian's distro-info-data.
func lastDays(t *testing.T, system, column string) map[string]time.Time {
	t.Helper()
	text, err := os.ReadFile("/usr/share/distro-info/" + system + ".csv")
	if err != nil {
		t.Fatal("distro-info-data is not installed: run scripts/setup, which installs what the tests need.")
	}
	reader := csv.NewReader(strings.NewReader(string(text)))
	reader.FieldsPerRecord = -1
	rows, err := reader.ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	at := slices.Index(rows[0], column)
	days := map[string]time.Time{}
	for _, row := range rows[1:] {
		if at < 0 || at >= len(row) {
			continue
		}
		if day, err := time.Parse(time.DateOnly, row[at]); err == nil {
			days[strings.TrimSuffix(row[0], " LTS")] = day
		}
	}
	if len(days) == 0 {
		t.Fatalf("%s.csv has no dates in the column %s", system, column)
	}
	return days
}

func TestTheEndsOfSupportAreThoseOfDistroInfoData(t *testing.T) {
	// No clock is earlier than this, so a release that had ended by then only has to count as ended.
	earliest := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, kind := range []struct {
		system, column string
		extended       bool
	}{{"debian", "eol-lts", false}, {"ubuntu", "eol", false}, {"ubuntu", "eol-esm", true}} {
		for version, last := range lastDays(t, kind.system, kind.column) {
			release := apt.Release{ID: kind.system, Version: version, Extended: kind.extended}
			if last.Before(earliest) {
				if !release.Ended(earliest) {
					t.Errorf("%+v hasn't ended, and its last day was %s", release, last.Format(time.DateOnly))
				}
				continue
			}
			// The standard support of a long-term release ends within three days of the end of May. The day of a release that is
			// newer than alsbot is an estimate.
			margin := 3
			if kind.system == "ubuntu" && version > "26.04" {
				margin = 21
			}
			if release.Ended(last.AddDate(0, 0, -margin)) || !release.Ended(last.AddDate(0, 0, margin)) {
				t.Errorf("%+v doesn't end within %d days of %s", release, margin, last.Format(time.DateOnly))
			}
		}
	}
}

func TestUbuntusLegacyServiceCountsAsSupport(t *testing.T) {
	n := hostbed.New(t, "web1").Nodes[0]
	n.Write("/etc/os-release", "ID=ubuntu\nVERSION_ID=\"16.04\"\n")
	afterESM := lastDays(t, "ubuntu", "eol-esm")["16.04"].AddDate(1, 0, 0)
	for suite, ended := range map[string]bool{"xenial-infra-security": true, "xenial-infra-legacy-security": false} {
		n.Run(`mkdir -p "/var/esm/$1"; cd "/var/esm/$1"; printf 'Package: one\nVersion: 1\nArchitecture: all\n' >Packages
			printf 'Origin: UbuntuESM\nSuite: %s\nSHA256:\n %s %s Packages\n' "$1" \
				"$(sha256sum <Packages | cut -c 1-64)" "$(wc -c <Packages)" >Release
			echo "deb [trusted=yes] file:/var/esm $1/" >/etc/apt/sources.list.d/esm.list`, suite)
		if r := run(t, n, apt.ReadCommand(apt.PlanAll, nil)); !r.Release.Extended || r.Release.Ended(afterESM) != ended {
			t.Errorf("with %s, the release is %#v", suite, r.Release)
		}
	}
}
