package housekeeping_test

import (
	"testing"

	"alsbot/sim/enginetest"
)

func TestMain(m *testing.M) { enginetest.Main(m) }
