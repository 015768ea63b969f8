package fanout_test

import (
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"alsbot/executor/fanout"
)

// reads returns the node of each read, node by node.
func reads(nodes, each int) (all []string) {
	for i := range nodes * each {
		all = append(all, strconv.Itoa(i/each))
	}
	return all
}

func itself(node string) string { return node }

func TestReadsAtOnceAndInARow(t *testing.T) {
	for _, c := range []struct{ nodes, each, atOnce, inARow int }{
		{0, 0, 0, 0}, {1, 8, 8, 1}, {1, 9, 8, 2}, {4, 3, 12, 1}, {40, 3, 120, 1}, {64, 1, 64, 1}, {65, 1, 64, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			var first, all atomic.Int64
			began := time.Now()
			fanout.Each(reads(c.nodes, c.each), itself, func(int, string) {
				if all.Add(1); time.Since(began) == 0 {
					first.Add(1)
				}
				time.Sleep(time.Second)
			})
			inARow := int(time.Since(began) / time.Second)
			if int(first.Load()) != c.atOnce || inARow != c.inARow || int(all.Load()) != c.nodes*c.each {
				t.Errorf("%+v: %d reads, %d at once, %d in a row", c, all.Load(), first.Load(), inARow)
			}
		})
	}
}

func TestANodeThatHangsDelaysNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		fanout.Each(reads(100, 20), itself, func(_ int, node string) {
			if node == "0" {
				time.Sleep(time.Hour)
			} else if time.Since(began) > 0 {
				t.Errorf("node %s has waited", node)
			}
		})
	})
}
