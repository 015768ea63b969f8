package apt_test

import (
	"slices"
	"testing"

	"alsbot/internal/model"
	"alsbot/internal/patch/apt"
)

func TestAdviceHasNoTextOfANodeThatAShellWouldRun(t *testing.T) {
	r := apt.Read(printed("apt:problem reinstall app;reboot\n"))
	if got := adviceOf(r).Commands; !slices.Equal(got, []string{"sudo dpkg --audit"}) {
		t.Errorf("the advice has the commands %q", got)
	}
}

func adviceOf(r apt.Output) model.Advice {
	_, fix := r.Problems[0].Explain("web1")
	return fix
}
