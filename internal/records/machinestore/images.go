package machinestore

import (
	"time"

	"alsbot/internal/machine"
	"alsbot/store"
)

// imageHolds contains the images that are held back in all clusters. The key is the digest.
var imageHolds = store.Bucket[machine.ImageHold]{Name: "images.held"}

// ImageHolds returns the images that are held back, by digest.
func ImageHolds(tx store.Tx) (map[string]machine.ImageHold, error) {
	holds := map[string]machine.ImageHold{}
	err := imageHolds.Scan(tx, store.Range{}, func(digest string, hold machine.ImageHold) bool {
		holds[digest] = hold
		return true
	})
	return holds, err
}

// HoldImage holds an image back. If it is held back because it broke a host, that stays the reason.
func HoldImage(tx store.Tx, hold machine.ImageHold) error {
	earlier, _, err := imageHolds.Get(tx, hold.Digest)
	if err != nil {
		return err
	}
	if earlier.HasBroken && !hold.HasBroken {
		return nil
	}

	return imageHolds.Put(tx, hold.Digest, hold)
}

// ReleaseImage ends the hold of an image, if it has one.
func ReleaseImage(tx store.Tx, digest string) error { return imageHolds.Delete(tx, digest) }

// SeeImages stores a reading of a machine's stacks, unless a newer one is on record.
func SeeImages(tx store.Tx, name machine.Name, reading machine.ImageReading) error {
	return Update(tx, name, func(state *machine.State) {
		if !machine.IsNewer(state.Images.At, reading.At, time.Now()) {
			state.Images = reading.After(state.Images)
		}
	})
}
