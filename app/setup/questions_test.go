package setup

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"alsbot/app/setup/change"
)

func TestTimesToPatch(t *testing.T) {
	for answer, want := range map[string]string{
		"Thu 03:00": "0 3 * * Thu", "saturdays at 11:30 pm": "30 23 * * sat", "thursday 4am": "0 4 * * thu", "Tues 3am": "0 3 * * Tue",
		"every Sunday at 3am": "0 3 * * Sun", "Weds. 2:15": "15 2 * * Wed", "every day at 4am": "0 4 * * *", "@weekly": "0 0 * * Sun",
		`"0 3 * * *"`: "0 3 * * *", "never": "",
		"* 3 * * Thu": "refused", "0 3,15 * * Thu": "refused", "@hourly": "refused", "Thu 25:00": "refused", "yes": "refused",
	} {
		got, err := parseCron(answer)
		if err != nil {
			got = "refused"
		}
		if got != want {
			t.Errorf("%s is %q, and should be %q: %v", answer, got, want, err)
		}
	}
}

// The bubble's clock begins on Saturday, 1 January 2000.
func TestATimeIsShownAsItsNextDatesAndItsLongestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for patch, want := range map[change.Patch]string{
			{Cron: "0 3 * * Thu", IsTested: true}: "The next times are Thu 6 Jan 03:00, Thu 13 Jan 03:00 and Thu 20 Jan 03:00. " +
				"A new security fix waits up to 9 days.",
			{Cron: "0 3 2 * *"}:     "Sun 2 Jan 03:00, Wed 2 Feb 03:00 and Thu 2 Mar 03:00. A new security fix waits up to 31 days.",
			{Cron: "0 3 1-7 * Sun"}: "also each of its weekdays. The next times are Sat 1 Jan 03:00, Sun 2 Jan 03:00 and Mon 3 Jan 03:00",
		} {
			patch.Zone = "Europe/Berlin"
			if got := describeNextTimes(patch); !strings.Contains(got, want) {
				t.Errorf("%s: %s", patch.Cron, got)
			}
		}
	})
}

func TestDataIsUnderstoodAsSetupListsIt(t *testing.T) {
	for answer, want := range map[string]string{
		"/var/www/shop on web1": "{false [web1:/var/www/shop]}", "shop (PostgreSQL 15/main) on db1, /srv/a b": "{false [db1:shop /srv/a b]}",
		"/srv/a cache": "{false [/srv/a cache]}", "None": "{true []}",
	} {
		if got := fmt.Sprint(parseNames(splitAnswer(answer))); got != want {
			t.Errorf("%s is %s, and should be %s", answer, got, want)
		}
	}
}

func TestTheURLOfAStorageIsTakenAsProvidersShowIt(t *testing.T) {
	for answer, want := range map[string]string{
		"": "", "s3.example.com": "https://s3.example.com", "https://s3.example.com/offsite/": "https://s3.example.com",
		"offsite.fra1.example.com": "https://fra1.example.com", "offsite.example.com": "https://offsite.example.com",
		"http://127.0.0.1:9000/offsite/alsbot": "http://127.0.0.1:9000",
	} {
		if got := normalizeEndpoint(answer, "s3://offsite/alsbot"); got != want {
			t.Errorf("%s is %s, and should be %s", answer, got, want)
		}
	}
}
