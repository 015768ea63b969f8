package model_test

import (
	"testing"

	"alsbot/internal/model"
)

func TestWhatAnAdviceSaysBesideItsButtons(t *testing.T) {
	install, logs := model.OfferTo("install", "os patch"), model.OfferTo("see why", "logs")
	buttoned := []string{"os patch", "logs"}

	for _, tt := range []struct {
		name   string
		advice model.Advice
		want   string
	}{
		{"an instruction", install, ""},
		{"one without a purpose", model.OfferOnly("os patch"), ""},
		{"two instructions", install.And(logs), ""},
		{"one without a button", install.And(model.AdviseTo("check", "status")), "To check, type `status`."},
		{"a sentence before it", model.Advise("Free some space.").And(install), "Free some space."},
		{"a sentence that may refer to it", install.And(model.Advise("Then wait.")), "To install, type `os patch`. Then wait."},
		{"a sentence with a condition", model.Offer("If it is safe, type %s.", "os patch"), "If it is safe, type `os patch`."},
		{"several commands", model.OfferTo("go on", "os patch", "logs"), "To go on, type `os patch`, `logs`."},
		{"the same words from elsewhere", model.Advice{Text: install.Text}, install.Text},
	} {
		if got := tt.advice.Besides(buttoned); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
