// Package levels stands for the tests of a package.
package levels

import (
	"testing"

	"alsbot/sim/sweep"
)

func passes(*testing.T) {}

func TestExample(t *testing.T) {
	t.Run("a|b (c)", passes)
	t.Run("a|b (c) and slow", func(t *testing.T) { sweep.Slow(t) })
	t.Run("nightly", func(t *testing.T) { sweep.Nightly(t) })
	t.Run("lacks a program", func(t *testing.T) { t.Skip() })
	t.Run("whole", func(t *testing.T) { t.Run("one", passes) })
	t.Run("sweep", func(t *testing.T) {
		t.Run("1.0/file", passes)
		if sweep.Full(t) {
			t.Run("100/file", passes)
		}
		if sweep.Whole() {
			t.Run("1.0/etcd", passes)
		}
	})
}
