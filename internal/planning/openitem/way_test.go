package openitem

import (
	"fmt"
	"testing"

	"alsbot/internal/machine"
)

// A command may have model.MaxText bytes, which the names of a thousand hosts exceed.
func TestAnUndoForVeryManyVictimsNamesNoHosts(t *testing.T) {
	w := machine.Way{Cluster: "web", Run: "k3v9t2", CanUndo: true, Packages: []string{"nginx"}, Nodes: []string{"web1", "web2"}}
	if got := FirstStep(w); got != "os undo k3v9t2 nginx --node web1,web2 @web" {
		t.Errorf("two victims get %s", got)
	}
	for i := range 1000 {
		w.Nodes = append(w.Nodes, fmt.Sprint("app", i))
	}
	if got := FirstStep(w); got != "os undo k3v9t2 nginx @web" {
		t.Errorf("a thousand victims get %s", got)
	}
}
