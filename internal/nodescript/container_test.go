package nodescript

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// The watcher of a container belongs to the family that it lists. It must not follow the processes that it starts for that list.
func TestAScriptFindsItsOwnFamily(t *testing.T) {
	part, err := files.ReadFile("backup/parts/container_work.sh")
	if err != nil {
		t.Fatal(err)
	}
	family := regexp.MustCompile(`(?ms)^family\(\) \{.*?^\}`).Find(part)
	printed, err := exec.CommandContext(t.Context(), "sh", "-c", string(family)+`
		(sleep 600 & echo $! $$ $(family $$); kill $!) | cat`).Output()
	ids := strings.Fields(string(printed))
	if err != nil || len(ids) < 2 {
		t.Fatalf("%v: %s", err, printed)
	}
	if found := ids[2:]; !slices.Contains(found, ids[0]) || !slices.Contains(found, ids[1]) || len(found) > 10 {
		t.Errorf("the family of %s, with the grandchild %s, is %v", ids[1], ids[0], found)
	}
}
