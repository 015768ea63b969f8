package machine

import (
	"cmp"
	"slices"
	"time"
)

// This file says what is known of the images that a host's Compose stacks run.

// ImageReading is what alsbot last saw of the stacks of one host.
type ImageReading struct {
	At  time.Time `json:"at,omitzero"`
	Run string    `json:"run,omitempty"`

	// Unknown says, as a clause, why the host's stacks couldn't be read. Services are then those of the last reading that worked.
	Unknown      string    `json:"unknown,omitempty"`
	UnknownSince time.Time `json:"unknown_since,omitzero"`

	// Services is sorted by stack and service.
	Services []ServiceImage `json:"services,omitempty"`
}

// ImageState says how the image of a service compares with the one that its tag names in the registry.
type ImageState string

// The states of an image.
const (
	ImageCurrent  ImageState = "current"
	ImageWaiting  ImageState = "waiting"
	ImageUnknown  ImageState = "unknown" // The registry refused, or didn't answer.
	ImageUnasked  ImageState = "unasked" // No request has been about the service yet.
	ImageBuilt    ImageState = "built"
	ImagePinned   ImageState = "pinned"
	ImageExcluded ImageState = "excluded"
	ImageStopped  ImageState = "stopped"
)

// IsFollowed reports whether alsbot asks a registry about an image in this state.
func (s ImageState) IsFollowed() bool {
	return s == ImageCurrent || s == ImageWaiting || s == ImageUnknown || s == ImageUnasked
}

// ImageBlocker is the reason why `stacks update` leaves a waiting image alone.
type ImageBlocker string

// The reasons to leave an image alone.
const (
	BlockedByHold     ImageBlocker = "held"
	BlockedByTest     ImageBlocker = "untested"
	BlockedByCompose  ImageBlocker = "compose" // The host lacks Compose 2, or Compose can't reproduce the running containers.
	BlockedByBackup   ImageBlocker = "backup"
	BlockedByPull     ImageBlocker = "pull"
	BlockedByVolumes  ImageBlocker = "volumes"
	BlockedByMajor    ImageBlocker = "major" // The image has another major version of its database.
	BlockedByMovement ImageBlocker = "moved" // Somebody has changed the stack since the plan was made.
)

// IsOfImage reports whether the reason lies in the two images, so that only a pull shows it, and no later try can succeed.
func (b ImageBlocker) IsOfImage() bool { return b == BlockedByVolumes || b == BlockedByMajor }

// ServiceImage is the image of one service of a stack.
type ServiceImage struct {
	Stack   string     `json:"stack"`
	Service string     `json:"service"`
	Tag     string     `json:"tag"`
	State   ImageState `json:"state"`

	// Digests contains the digests under which the registry knows the running image. The first one can bring that image back.
	Digests []string `json:"digests,omitempty"`
	// Version is what the running image says of itself, or "". Created is when it was built.
	Version string    `json:"version,omitempty"`
	Created time.Time `json:"created,omitzero"`

	// Latest is the digest that the tag had in the registry at the time Asked.
	Latest string    `json:"latest,omitempty"`
	Asked  time.Time `json:"asked,omitzero"`

	// WaitingSince is when alsbot first saw a newer image than the running one. UnknownSince is when the registry first failed.
	WaitingSince time.Time `json:"waiting_since,omitzero"`
	UnknownSince time.Time `json:"unknown_since,omitzero"`

	// RunningSince is when the service got its image, and FailedAt when it was last seen to crash or to be unhealthy with it.
	RunningSince time.Time `json:"running_since,omitzero"`
	FailedAt     time.Time `json:"failed_at,omitzero"`

	// Blocker is set if an update would leave a waiting image alone. Why explains that, or the state ImageUnknown, as a clause.
	// Fix says in sentences what a person can do.
	Blocker ImageBlocker `json:"blocker,omitempty"`
	Why     string       `json:"why,omitempty"`
	Fix     string       `json:"fix,omitempty"`
}

// Name returns the stack and the service, as in "shop/app".
func (s ServiceImage) Name() string { return s.Stack + "/" + s.Service }

// Digest returns the digest that can bring the running image back, or "".
func (s ServiceImage) Digest() string {
	if len(s.Digests) == 0 {
		return ""
	}
	return s.Digests[0]
}

// Runs reports whether the service runs the image with a digest.
func (s ServiceImage) Runs(digest string) bool { return slices.Contains(s.Digests, digest) }

// WithLatest returns the service with the registry's answer, and with the state that follows from it.
func (s ServiceImage) WithLatest(digest string, asked time.Time) ServiceImage {
	s.Latest, s.Asked = digest, asked

	s.State = ImageWaiting
	if s.Runs(digest) {
		s.State = ImageCurrent
	}
	return s
}

// Find returns a service of the reading.
func (r ImageReading) Find(stack, service string) (ServiceImage, bool) {
	i := slices.IndexFunc(r.Services, func(s ServiceImage) bool { return s.Stack == stack && s.Service == service })
	if i < 0 {
		return ServiceImage{}, false
	}
	return r.Services[i], true
}

// After completes a reading with what an earlier reading of the same host knows. The clocks go on, and a service for which no registry
// was asked this time keeps its last answer.
func (r ImageReading) After(earlier ImageReading) ImageReading {
	if r.Unknown != "" {
		r.UnknownSince = cmp.Or(earlier.UnknownSince, r.At)
		r.Services = earlier.Services
		return r
	}

	r.Services = slices.Clone(r.Services)
	for i, service := range r.Services {
		known, _ := earlier.Find(service.Stack, service.Service)
		if known.Tag != service.Tag {
			known = ServiceImage{}
		}
		r.Services[i] = service.after(known, r.At)
	}

	return r
}

// after completes one service with what was known of it. now is the time of the reading.
func (s ServiceImage) after(known ServiceImage, now time.Time) ServiceImage {
	hasSameImage := s.Runs(known.Digest())
	if s.State == ImageUnasked {
		s = s.withAnswerOf(known, hasSameImage)
	}

	isSameUpdate := hasSameImage && s.State == ImageWaiting && s.Latest == known.Latest
	if isSameUpdate && known.Blocker.IsOfImage() {
		s.Blocker = known.Blocker
		s.Why = known.Why
		s.Fix = known.Fix
	}

	if hasSameImage {
		s.WaitingSince = cmp.Or(known.WaitingSince, s.WaitingSince)
		s.RunningSince = cmp.Or(known.RunningSince, s.RunningSince)
		if known.FailedAt.After(s.FailedAt) {
			s.FailedAt = known.FailedAt
		}
	}

	switch s.State {
	case ImageWaiting:
		s.WaitingSince = cmp.Or(s.WaitingSince, now)
		s.UnknownSince = time.Time{}
	case ImageUnknown:
		s.UnknownSince = cmp.Or(known.UnknownSince, s.UnknownSince, now)
	default:
		s.WaitingSince, s.UnknownSince = time.Time{}, time.Time{}
	}

	return s
}

// withAnswerOf returns a service for which no registry was asked, with the answer that is known.
func (s ServiceImage) withAnswerOf(known ServiceImage, hasSameImage bool) ServiceImage {
	switch {
	case known.State == ImageBuilt && hasSameImage:
		s.State = ImageBuilt
	case known.State == ImageUnknown:
		s.State, s.Asked = ImageUnknown, known.Asked
		s.Why, s.Fix = known.Why, known.Fix
	case known.Latest != "":
		s = s.WithLatest(known.Latest, known.Asked)
		if s.State == ImageWaiting && hasSameImage {
			s.Blocker = known.Blocker
			s.Why = known.Why
			s.Fix = known.Fix
		}
	}

	return s
}

// ImageHold keeps an image from all hosts, because it broke a host or because somebody undid it.
type ImageHold struct {
	Tag    string `json:"tag"`
	Digest string `json:"digest"`

	// Run is the update that brought the image to Host, which is a host of Cluster.
	Run     string    `json:"run"`
	Cluster string    `json:"cluster"`
	Host    string    `json:"host"`
	Since   time.Time `json:"since"`

	// HasBroken is false if a person undid an update that had passed its checks.
	HasBroken bool `json:"has_broken,omitempty"`
}

// Clause says why the image is held back, for the readers of a cluster. It names no host of another cluster, which they may not see.
func (h ImageHold) Clause(cluster string) string {
	switch {
	case h.Cluster != cluster && h.HasBroken:
		return "the new image broke a host of another cluster"
	case h.Cluster != cluster:
		return "the new image was undone in another cluster"
	case h.HasBroken:
		return "the new image broke " + h.Host + " in run " + h.Run
	}
	return "the new image was undone after run " + h.Run
}
