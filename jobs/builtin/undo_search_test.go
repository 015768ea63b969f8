package builtin

import (
	"testing"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

func TestWhenAnUpdateOfImagesIsLeftToUndo(t *testing.T) {
	change := model.StackChange{Stack: "shop", Images: []model.ImageChange{{Services: []string{"app"}, From: "old", To: "new"}}}
	running := func(digest string) []machine.ServiceImage {
		return []machine.ServiceImage{{Stack: "shop", Service: "app", Digests: []string{digest}}}
	}

	for name, tt := range map[string]struct {
		reading machine.ImageReading
		want    bool
	}{
		"the new image runs":     {machine.ImageReading{Services: running("new")}, true},
		"the old image is back":  {machine.ImageReading{Services: running("old")}, false},
		"a third image has come": {machine.ImageReading{Services: running("newer")}, false},
		"the stack is down":      {machine.ImageReading{}, true},
		"the host can't be read": {machine.ImageReading{Unknown: "Docker is off", Services: running("old")}, true},
	} {
		if got := mayStillRun(change, tt.reading); got != tt.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
