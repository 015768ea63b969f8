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
				next.Places = append(next.Places, Place{Path: path, IsFile: strings.Contains(name, "."), HasFiles: !isEmpty, Since: now})
			}
			layout, _ = next.After(Earlier{Backup: fmt.Sprint(night - 1), Places: layout.Places}, now, false)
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
