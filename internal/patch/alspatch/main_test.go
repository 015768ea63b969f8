package alspatch_test

import (
	"testing"

	"alsbot/internal/ops/opstest"
)

func TestMain(m *testing.M) { opstest.Main(m) }
