package config_test

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"alsbot/internal/config"
)

// quiet is a config without warnings, which ends within its cluster.
const quiet = "approval: {effects: []}\n" + minimal

// A value that may be a mistake loads, with a warning that shows no secret.
func TestDoubtfulValuesLoadWithAWarning(t *testing.T) {
	schedule := func(cron string) string {
		return "schedules: [{name: a, cluster: prod, cron: '" + cron + "', command: status}]\naccess:"
	}
	for _, tt := range []struct{ old, new, warning string }{
		{"slack:", "slack:\n  signing_secret: #hush for http mode", "slack.signing_secret: is empty, because # begins a comment"},
		{"slack:", "slack:\n  signing_secret: # only for http mode", ""},
		{"channel:", "approvals: #leads\n    channel:", `clusters[0].approvals: is empty, because "#leads" is a comment`},
		{"slack:", "slack:\n  signing_secret: 'postgres://ann:hush^%@db/x?a+b@c'", ""},
		{"access:", "notify: [{name: a, url: 'https://a.example/in?email=hush+als@example.com'}]\naccess:", "+ as %2B"},
		{"access:", schedule("0 0 3 * ? *"), `schedules[0].cron: alsbot reads "0 0 3 * ? *" as second 0, minute 0, hour 3`},
		{"access:", schedule("0 0 3 ? * *"), ""},
		{"access:", "admin: {users: {ann smith: U0ANN}}\naccess:", "admin.users.ann smith: doesn't look like a user"},
		{"access:", "store: {etcd: {prefix: alsbot}}\naccess:", "store.etcd.prefix"},
		{"access:", "store: {etcd: {endpoints: ['https://ann:hush@a:2379/v3']}}\naccess:", "store.etcd.endpoints[0]"},
		{"access:", "store: {etcd: {endpoints: ['http://a:2379'], cert_file: c, key_file: k}}\naccess:", "uses no certificate"},
	} {
		c, err := config.Load(write(t, strings.Replace(quiet, tt.old, tt.new, 1)), nil)
		if err != nil || len(c.Broken) > 0 {
			t.Errorf("%s: %v %v", tt.new, err, c)
			continue
		}
		got := strings.Join(c.Warnings, "\n")
		if !strings.Contains(got, tt.warning) || (got == "") != (tt.warning == "") || strings.Contains(got, "hush") {
			t.Errorf("%s: the warnings are %q, want %q", tt.new, got, tt.warning)
		}
	}
}

// An account that alsbot can't identify never counts as a person.
func TestTheUnknownAccountIsNobody(t *testing.T) {
	c := load(t, quiet+"admin: {users: {'(unknown account)': U0ANN, bob: U0BOB}}\n")
	if len(c.Admin.Users) != 1 || c.Admin.Users["bob"] != "U0BOB" || len(c.Warnings) != 1 {
		t.Errorf("the users are %v, the warnings %q", c.Admin.Users, c.Warnings)
	}
}

func TestSizesAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]struct {
		size    config.Size
		warning string
	}{
		".5TiB": {size: 1 << 39}, "2.  tib": {size: 2 << 40}, "1,000,000 MB": {size: 1e12}, "2,000,000": {size: 2e6},
		"1,5TiB": {size: 3 << 39}, "0,500 TiB": {size: 1 << 39}, "1.000,5GB": {size: 1000.5e9}, "1,000.5GB": {size: 1000.5e9},
		"1,000GB":   {1e12, "reads as 1000GB. If you mean 1GB, write that"},
		"1,024 GiB": {1 << 40, "reads as 1024 GiB. If you mean 1.024 GiB"},
		"1.500GB":   {1.5e9, "reads as 1.5GB. If you mean 1500GB"},
	} {
		c := load(t, quiet+"    backup: {max_size: '"+text+"'}\n")
		got, warned := c.Clusters[0].Backup.MaxSize, strings.Join(c.Warnings, "\n")
		if got != want.size || !strings.Contains(warned, want.warning) || (warned == "") != (want.warning == "") {
			t.Errorf("%s is %d, with the warnings %q; want %+v", text, got, warned, want)
		}
	}
}

func TestAnEmptyVariableLeavesTheDefault(t *testing.T) {
	want := load(t, quiet)
	for _, name := range []string{"LOG__LEVEL", "LOG__FORMAT", "STORE__PATH", "APPROVAL__QUORUM", "CLUSTERS__0__BACKUP__MAX_AGE"} {
		got := load(t, quiet, "ALSBOT_"+name+"=")
		if got.Path = want.Path; !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
	if got := load(t, quiet, "ALSBOT_MONITORING__NEWRELIC__SOURCE=").Monitoring.NewRelic.Source; got != "" {
		t.Errorf("an empty source is %q", got)
	}
}

func TestTheDaysOfAFreeze(t *testing.T) {
	freeze := func(days string) string { return quiet + "freezes: [{" + days + ", reason: holidays}]\n" }
	for _, days := range []string{
		"from: 20 Dec 2027, to: 3.1.2028", "from: 2027/12/20, to: 'Jan 3, 2028'",
		"from: 20/12/2027, to: 20280103", "from: 20 Dec, to: 01-03",
	} {
		f, first := load(t, freeze(days)).Freezes[0], time.Date(2027, 12, 20, 0, 0, 0, 0, time.UTC)
		if end := f.Ends(first); end.Format(time.DateOnly) != "2028-01-04" || !f.Ends(first.Add(-time.Second)).IsZero() {
			t.Errorf("%s ends at %s", days, end)
		}
	}
	for days, want := range map[string]string{
		"from: 20/12/2027, to: 03/01/2028": `freezes[0].to: "03/01/2028" can mean 3 Jan 2028 or 1 Mar 2028: write the one that you mean`,
		"from: Christmas, to: 3.1.2028":    `freezes[0].from: "Christmas" isn't a day: write it like 2026-12-20`,
		"from: 20 Dec, to: 3.1.28":         "write both days with their year, or both without",
		"from: 20.12.2027, to: 3.1.2027":   "3 Jan 2027 is before the first day, 20 Dec 2027",
	} {
		if got := mistakes(t, freeze(days)); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("%s: %q, want %s", days, got, want)
		}
	}
}
