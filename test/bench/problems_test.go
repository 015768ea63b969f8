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

// listOfManyProblems measures `problems` while all hosts of a simulated cluster but one are down.
func listOfManyProblems(b *testing.B, f *figures) {
	program := filepath.Join(b.TempDir(), "crowds")
	timeOf(b, exec.Command("go", "test", "-c", "-vet=off", "-tags", "full", "-o", program, "../simulated/crowds"))
	measure := func(hosts int) (list, scrape float64) {
		cmd := exec.Command(program, "-test.v", "-test.run", "^TestManyHostsThatFailAtOnceMakeOneMessage$", "-hosts", fmt.Sprint(hosts))
		cmd.Env = append(os.Environ(), "GOGC=100")
		out, err := cmd.CombinedOutput()

		for words, processor := range map[string]*float64{"the list takes ": &list, "a scrape takes ": &scrape} {
			_, figure, _ := strings.Cut(string(out), words)
			if _, unread := fmt.Sscanf(figure, "%f s", processor); err != nil || unread != nil {
				b.Fatalf("%v, %v\n%s", err, unread, out)
			}
		}
		return list, scrape
	}

	for range rounds() {
		list, scrape := measure(1000)
		shortList, _ := measure(100)
		f.growth.add("`problems` with 1,000 simulated hosts down, processor time", seconds, list)("100 hosts", shortList, goal{most: 12})
		f.growth.add("a scrape of the metrics of those hosts, processor time", seconds, scrape)("the limit", 1, goal{most: 1})
	}
}
