package daily_test

import (
	"reflect"
	"testing"

	"alsbot/internal/health/daily"
	"alsbot/internal/model"
)

// The table has the columns that programs read, the cluster with the most concerns first, and "?" for what is unknown.
func TestTheTableOfTheDailyReport(t *testing.T) {
	t.Parallel()
	day := fortnight(map[int]func(*daily.Report, *daily.Day){
		14: func(_ *daily.Report, c *daily.Day) { c.Newest.Size = 1111 << 20 },
	})[13]
	unread := daily.Day{Name: "us", Met: eight, Unread: []string{"it is unreachable"}}
	troubled := unread
	troubled.Name, troubled.Maintenance = "eu", "on"
	troubled.Roles, troubled.Patches = &model.RoleCount{Down: 2}, &model.PatchCount{Waiting: 3, Urgent: 1}
	day.Clusters = append(day.Clusters, unread, read(troubled, day.To))
	want := [][]string{
		{"CLUSTER", "BACKUP", "PATCHES", "ROLES", "COPIES", "SIZE"},
		{"@eu", "none", "3 (1 urgent)", "2 down", "", ""},
		{"@us", "none", "?", "?", "", ""},
		{"@prod", "5 h, read", "none", "run", "", "1.1 GiB +10%"},
	}
	if got := day.Verdict().Table; !reflect.DeepEqual(got, want) {
		t.Errorf("got %q\nwant %q", got, want)
	}
}
