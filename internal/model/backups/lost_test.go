package backups

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"alsbot/internal/model/source"
)

// A preview comes and goes each day, and a site is lost on the tenth night.
func TestFoldersThatComeAndGoKeepOnlyTheirLastArchives(t *testing.T) {
	first := time.Date(2027, 1, 1, 3, 0, 0, 0, time.UTC)
	var kept []Archive
	var earlier source.Earlier
	for night := range 90 {
		now := first.AddDate(0, 0, night)
		layout := source.Layout{Places: []source.Subtree{{Path: fmt.Sprint("/srv/preview", night), HasFiles: true, Since: now}}}
		if night < 10 {
			layout.Places = append(layout.Places, source.Subtree{Path: "/srv/site", HasFiles: true, Since: now})
		}
		layout, _ = layout.After(earlier, source.Night{At: now})
		a := Archive{Run: fmt.Sprint(night), File: "/srv", Node: "web1", At: now, Verdict: Verified, Scheduled: true,
			Source: &source.Part{Kind: source.Paths, Layout: layout}, Notes: source.Notes{}.WithLosses(layout)}
		earlier = source.Earlier{Backup: a.Run, Places: layout.Places}
		all := slices.Concat(kept, []Archive{a})
		kept = nil
		decisions := Retain(Keep{Daily: 3}, all, now)
		for _, a := range all {
			if !decisions[a.Run].Remove {
				kept = append(kept, a)
			}
		}
	}
	var ids []string
	for _, a := range kept {
		ids = append(ids, a.Run)
	}
	if got := fmt.Sprint(ids); got != "[9 82 83 84 85 86 87 88 89]" {
		t.Errorf("retention has kept %s", got)
	}
}
