//go:build full

package bench_test

import (
	"os"
	"testing"
	"time"
)

// startUp measures from exec to ready, and the memory of a server without work.
func startUp(b *testing.B, f *figures) {
	measure := func(h *house, n int) (took, memory float64) {
		h.start()               // creates the store
		time.Sleep(time.Second) // lets the work that follows a start finish
		memory = h.memory("VmRSS")
		h.stop()
		return h.starts(n), memory
	}
	for range rounds() {
		ours, ourMemory := measure(furnish(b, f.bin, "http", nil), 5)
		baseline, baselineMemory := measure(peer(b, f.baseline, "row"), 5)
		bolt, boltMemory := measure(boltJS(b), 1)
		beside := f.add("start to ready", seconds, ours)
		beside("baseline", baseline, goal{})
		beside("bolt-js", bolt, goal{})
		beside = f.add("idle memory", size, ourMemory)
		beside("baseline", baselineMemory, goal{})
		beside("bolt-js", boltMemory, goal{})
	}
	fileSize := func(path string) float64 {
		info, err := os.Stat(path)
		must(b, err)
		return float64(info.Size())
	}
	f.add("binary, stripped", size, fileSize(f.bin))("baseline", fileSize(f.baseline), goal{})
}

// starts returns the median of n starts.
func (h *house) starts(n int) float64 {
	var all []float64
	for range n {
		all = append(all, h.start())
		h.stop()
	}
	return median(all)
}
