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
	list := func(hosts int) (processor float64) {
		cmd := exec.Command(program, "-test.v", "-test.run", "^TestManyHostsThatFailAtOnceMakeOneMessage$", "-hosts", fmt.Sprint(hosts))
		cmd.Env = append(os.Environ(), "GOGC=100")
		out, err := cmd.CombinedOutput()
		_, figure, _ := strings.Cut(string(out), "the list takes ")
		if _, unread := fmt.Sscanf(figure, "%f s", &processor); err != nil || unread != nil {
			b.Fatalf("%v, %v\n%s", err, unread, out)
		}
		return processor
	}
	for range rounds() {
		f.add("`problems` with 1,000 simulated hosts down, processor time", seconds, list(1000))("100 hosts", list(100), goal{most: 12})
	}
}
