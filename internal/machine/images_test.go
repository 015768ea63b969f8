package machine

import (
	"testing"
	"time"
)

func TestAReadingOfImagesGoesOnFromTheLastOne(t *testing.T) {
	monday := time.Date(2027, 1, 4, 6, 0, 0, 0, time.UTC)
	friday := monday.AddDate(0, 0, 4)
	service := func(state ImageState, runs, latest string) ServiceImage {
		return ServiceImage{Stack: "shop", Service: "app", Tag: "shop:1", State: state, Digests: []string{runs}, Latest: latest}
	}

	waiting := service(ImageWaiting, "a", "b")
	waiting.WaitingSince = monday

	misfit, edited := waiting, waiting
	misfit.Blocker, edited.Blocker = BlockedByMajor, BlockedByCompose

	unknown := service(ImageUnknown, "a", "")
	unknown.UnknownSince = monday

	retagged := service(ImageUnasked, "a", "")
	retagged.Tag = "shop:2"

	type result struct {
		state            ImageState
		blocker          ImageBlocker
		waiting, unknown time.Time
	}
	for name, tt := range map[string]struct {
		known, seen ServiceImage
		want        result
	}{
		"a new image starts the clock": {service(ImageCurrent, "a", "a"), service(ImageWaiting, "a", "b"),
			result{state: ImageWaiting, waiting: friday}},
		"a still newer image doesn't restart it": {waiting, service(ImageWaiting, "a", "c"), result{state: ImageWaiting, waiting: monday}},
		"an update restarts it":                  {waiting, service(ImageWaiting, "b", "c"), result{state: ImageWaiting, waiting: friday}},
		"a silent registry doesn't stop it": {waiting, service(ImageUnknown, "a", ""),
			result{state: ImageUnknown, waiting: monday, unknown: friday}},
		"unknown stays unknown until a registry answers": {unknown, service(ImageUnasked, "a", ""),
			result{state: ImageUnknown, unknown: monday}},
		"an answer ends it":                  {unknown, service(ImageCurrent, "a", "a"), result{state: ImageCurrent}},
		"the last answer judges a new image": {waiting, service(ImageUnasked, "b", ""), result{state: ImageCurrent}},
		"another tag has no answer":          {waiting, retagged, result{state: ImageUnasked}},
		"a misfit is remembered": {misfit, service(ImageWaiting, "a", "b"),
			result{state: ImageWaiting, blocker: BlockedByMajor, waiting: monday}},
		"a newer image may fit":  {misfit, service(ImageWaiting, "a", "c"), result{state: ImageWaiting, waiting: monday}},
		"an edit is judged anew": {edited, service(ImageWaiting, "a", "b"), result{state: ImageWaiting, waiting: monday}},
	} {
		t.Run(name, func(t *testing.T) {
			earlier := ImageReading{At: monday, Services: []ServiceImage{tt.known}}
			s := ImageReading{At: friday, Services: []ServiceImage{tt.seen}}.After(earlier).Services[0]

			if got := (result{s.State, s.Blocker, s.WaitingSince, s.UnknownSince}); got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}

func TestAnUnreadHostKeepsItsServicesAndTheTimeOfItsFirstFailure(t *testing.T) {
	monday := time.Date(2027, 1, 4, 6, 0, 0, 0, time.UTC)

	reading := ImageReading{At: monday, Services: []ServiceImage{{Stack: "shop", Service: "app"}}}
	for day := 1; day <= 2; day++ {
		reading = ImageReading{At: monday.AddDate(0, 0, day), Unknown: "Docker doesn't answer"}.After(reading)
	}

	if len(reading.Services) != 1 || !reading.UnknownSince.Equal(monday.AddDate(0, 0, 1)) {
		t.Errorf("got %+v", reading)
	}
}
