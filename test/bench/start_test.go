//go:build full

package bench_test

import (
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
		bolt, boltMemory := measure(boltJS(b), 1)
		f.answers.add("the start of alsbot", seconds, ours)("bolt-js", bolt, goal{})
		f.sizes.add("idle memory", size, ourMemory)("bolt-js", boltMemory, goal{})
	}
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
