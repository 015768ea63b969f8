//go:build full

package bench_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
)

// costLine matches what TestEachCommandOnAFleet logs. Its groups are the interface, the command and the processor time.
var costLine = regexp.MustCompile(`cost\|([^|]+)\|([^|]+)\|([0-9.]+) s\|`)

// commandsOnAFleet measures the everyday commands on 300 simulated hosts and on 3, and keeps the slowest of each interface.
func commandsOnAFleet(b *testing.B, f *figures) {
	program := filepath.Join(b.TempDir(), "crowds")
	timeOf(b, exec.Command("go", "test", "-c", "-vet=off", "-o", program, "../simulated/crowds"))
	alsbot, err := filepath.Abs(f.bin)
	must(b, err)

	// costs returns the processor times by interface and command.
	costs := func(hosts int) map[string]map[string]float64 {
		cmd := exec.Command(program, "-test.v", "-test.run", "^TestEachCommandOnAFleet$", "-fleet", fmt.Sprint(hosts), "-days", "15",
			"-alsbot", alsbot)
		cmd.Env = append(os.Environ(), "GOGC=100")
		out, err := cmd.CombinedOutput()
		if err != nil {
			b.Fatalf("%v\n%s", err, out)
		}

		all := map[string]map[string]float64{"Slack": {}, "terminal": {}, "JSON": {}}
		for _, line := range costLine.FindAllStringSubmatch(string(out), -1) {
			if ofInterface := all[line[1]]; ofInterface != nil {
				ofInterface[line[2]], err = strconv.ParseFloat(line[3], 64)
				must(b, err)
			}
		}
		return all
	}

	few, many := costs(3), costs(300)
	for _, in := range []struct{ name, words string }{{"Slack", "in Slack"}, {"terminal", "on a terminal"}, {"JSON", "as JSON"}} {
		slowest := ""
		for command, processor := range many[in.name] {
			if processor > many[in.name][slowest] {
				slowest = command
			}
		}

		what := fmt.Sprintf("the slowest command on 300 simulated hosts %s (%s), processor time", in.words, slowest)
		f.growth.add(what, seconds, many[in.name][slowest])("3 hosts", few[in.name][slowest], goal{most: 100})
	}
}
