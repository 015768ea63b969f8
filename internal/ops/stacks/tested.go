package stacks

import (
	"slices"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
)

// This file says which images have passed their test on the cluster that --tested-on names.

// testedDigest returns the image that a waiting service may get: the newest one of its tag that has run on the test cluster for long
// enough, without a crash. The tag may have moved on since. If there is no such image, why says so as a clause.
func testedDigest(test model.ImageTest, svc machine.ServiceImage, now time.Time) (digest, why string) {
	var best machine.ServiceImage
	why = "@" + test.On + " doesn't run " + svc.Tag + ", so no new image is tested"
	if test.IsPartial {
		why = "alsbot can't confirm a test on @" + test.On
	}

	for _, tried := range test.Services {
		isUnused := tried.State == machine.ImageStopped || tried.State == machine.ImageBuilt
		if tried.Tag != svc.Tag || isUnused {
			continue
		}
		why = "the new image hasn't passed its test on @" + test.On + " yet"

		// Nothing else shows which of two images is the newer one, and the test cluster may lag behind.
		isNewer := tried.Runs(svc.Latest) || (tried.Created.After(svc.Created) && !svc.Runs(tried.Digest()))
		isBetter := best.Tag == "" || tried.Runs(svc.Latest) || tried.Created.After(best.Created)
		if isNewer && isBetter && hasPassed(test, tried, now) {
			best = tried
		}
	}

	if best.Runs(svc.Latest) {
		return svc.Latest, ""
	}
	if best.Tag != "" {
		return best.Digest(), ""
	}
	return "", why
}

// shortestTest is how long an image must have run since its last crash, whatever --tested-for says. A container that keeps crashing
// is running most of the time.
const shortestTest = 10 * time.Minute

// hasPassed reports whether the image of a service has run for long enough, and hasn't failed meanwhile on any host of the test cluster.
func hasPassed(test model.ImageTest, tried machine.ServiceImage, now time.Time) bool {
	hasRunLongEnough := test.For == 0 || now.Sub(tried.RunningSince) >= test.For
	return hasRunLongEnough && !isFailing(test, tried.Digest(), now.Add(-max(test.For, shortestTest)))
}

// isFailing reports whether an image has failed on the test cluster since a time.
func isFailing(test model.ImageTest, digest string, since time.Time) bool {
	return slices.ContainsFunc(test.Services, func(s machine.ServiceImage) bool { return s.Runs(digest) && s.FailedAt.After(since) })
}
