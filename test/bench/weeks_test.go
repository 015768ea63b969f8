//go:build full

package bench_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// idleWeeks measures what a day costs with the README's config, in the fifth week beside the first. Hosts and time are simulated.
func idleWeeks(b *testing.B, f *figures) {
	const folder = "../simulated/smallteam"
	program := filepath.Join(b.TempDir(), "smallteam")
	timeOf(b, exec.Command("go", "test", "-c", "-vet=off", "-o", program, folder))
	cmd := exec.Command(program, "-test.run", "^TestAnIdleDayIsSmall$", "-idle-weeks", "5", "-watch", "5m")
	cmd.Dir = folder
	cmd.Env = append(os.Environ(), "GOGC=100", "SIM_NODE_PROGRAM="+build(b, "../../sim/node/simnode"))
	out, _ := cmd.CombinedOutput() // The test fails if a day is too large, and the table says so too.
	day := func(week int) (bytes, processor float64) {
		_, figures, _ := strings.Cut(string(out), fmt.Sprintf("a day of week %d: ", week))
		if _, err := fmt.Sscanf(figures, "%f bytes, %f s", &bytes, &processor); err != nil {
			b.Fatalf("week %d: %v\n%s", week, err, out)
		}
		return bytes, processor
	}
	_, first := day(1)
	growth, fifth := day(5)
	beside := f.growth.add("a day of four idle simulated hosts in the fifth week, processor time", seconds, fifth)
	beside("the first week", first, goal{most: 1.3})
	f.sizes.add("the store's growth in a day of four idle hosts", size, growth)("the limit", 300<<10, goal{most: 1})
}
