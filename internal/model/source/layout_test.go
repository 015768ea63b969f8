package source

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// Each case has a layout for some nights. A name with a dot is a file, and one that ends with a dash has no files.
func TestWhichLossesAreKeptAndWhichNeedAPerson(t *testing.T) {
	for name, c := range map[string]struct {
		nights map[int]string
		want   string
	}{
		"a tarball goes":                     {map[int]string{0: "shop site.tgz", 20: "shop blog"}, ""},
		"a site of a week goes":              {map[int]string{0: "shop blog", 7: "shop", 60: "shop"}, "blog needs you, last in 6"},
		"a site of a week is emptied":        {map[int]string{0: "shop blog", 9: "shop blog-"}, "blog needs you, last in 8"},
		"a young folder goes":                {map[int]string{0: "shop", 10: "shop test", 16: "shop", 22: "shop"}, "test, last in 15"},
		"a young folder is forgotten":        {map[int]string{0: "shop", 10: "shop test", 16: "shop", 23: "shop"}, ""},
		"a folder that was empty in between": {map[int]string{0: "shop in", 4: "shop in-", 5: "shop in", 10: "shop in-"}, "in, last in 9"},
		"a site comes back":                  {map[int]string{0: "shop blog", 8: "shop", 12: "shop blog"}, ""},
		"a young host is rebuilt":            {map[int]string{0: "shop index.php", 2: "html-"}, "shop, last in 1; index.php, last in 1"},
	} {
		var layout Layout
		var names string
		for night, seen := 0, 0; seen < len(c.nights); night++ {
			if now, changes := c.nights[night]; changes {
				names = now
				seen++
			}
			now := time.Date(2027, 1, 1+night, 3, 0, 0, 0, time.UTC)
			var next Layout
			for _, name := range strings.Fields(names) {
				path, isEmpty := strings.CutSuffix(name, "-")
				next.Places = append(next.Places, Subtree{Path: path, IsFile: strings.Contains(name, "."), HasFiles: !isEmpty, Since: now})
			}
			layout, _ = next.After(Earlier{Backup: fmt.Sprint(night - 1), Places: layout.Places}, Night{At: now})
		}
		var got []string
		for _, p := range layout.Lost() {
			got = append(got, p.Path+map[bool]string{true: " needs you"}[p.Lost.NeedsYou]+", last in "+p.Lost.Backup)
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAFewNewFilesHideNoLoss(t *testing.T) {
	now := time.Date(2027, 1, 20, 3, 0, 0, 0, time.UTC)
	old := Subtree{Path: "/mnt/disk/photos", Mount: "/mnt/disk", HasFiles: true, Files: 30, Bytes: 9000, Inode: "1-1",
		Since: now.AddDate(0, -1, 0)}
	unmounted := []string{"/mnt/disk"}

	for name, c := range map[string]struct {
		inode        string
		files, bytes int64
		unmounted    []string
		want         string
	}{
		"most files were deleted":        {"1-1", 2, 600, nil, ""},
		"an inbox has drained":           {"1-1", 0, 0, nil, ""},
		"a deploy has made it anew":      {"2-2", 25, 8000, nil, ""},
		"it has only an app's markers":   {"2-2", 3, 3, nil, "lost"},
		"it has one large new file":      {"2-2", 1, 90000, nil, "lost"},
		"a lock file lies below a disk":  {"2-2", 1, 2, unmounted, "unmounted"},
		"an old copy lies below a disk":  {"2-2", 20, 6000, unmounted, "unmounted"},
		"the files have left their disk": {"2-2", 31, 9300, unmounted, ""},
	} {
		tonight := Layout{Places: []Subtree{{Path: old.Path, HasFiles: c.files > 0, Files: c.files, Bytes: c.bytes, Inode: c.inode}}}
		night := Night{At: now, IsOfStack: true, Unmounted: c.unmounted}

		// The second night has to come to the same result.
		layout := Layout{Places: []Subtree{old}}
		for nth := range 2 {
			layout, _ = tonight.After(Earlier{Backup: fmt.Sprint(nth), Places: layout.Places}, night)

			got := ""
			for _, p := range layout.Lost() {
				got = map[bool]string{true: "unmounted", false: "lost"}[p.Lost.IsUnmounted]
			}
			if got != c.want {
				t.Errorf("%s, night %d: got %q, want %q", name, nth, got, c.want)
			}
		}
	}
}
