package archives

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/als/internal/kernel"
	"alsbot/als/internal/prose"
	"alsbot/backups"
)

// OnItsNode is the word for the place where the export left an archive.
const OnItsNode = "node"

// place is a directory that holds copies, and the word by which people know it:
// host, s3, and host-2 for the second one.
type place struct{ Word, Dir string }

// CopyPlaces returns the places of copies: first those of the config, in its order,
// then those that are only on record.
func CopyPlaces(c kernel.Cluster) []place {
	var all []place
	count := map[string]int{}
	add := func(dir string) {
		if slices.ContainsFunc(all, func(p place) bool { return p.Dir == dir }) {
			return
		}
		word := "host"
		if strings.HasPrefix(dir, "s3://") {
			word = "s3"
		}
		if count[word]++; count[word] > 1 {
			word = fmt.Sprintf("%s-%d", word, count[word])
		}
		all = append(all, place{word, dir})
	}
	for _, to := range c.CopyTo {
		add(strings.TrimSuffix(to.Dir, "/"))
	}
	for _, a := range c.History.Archives {
		for _, one := range a.Copies {
			add(one.Dir())
		}
	}
	return all
}

// PlaceOf returns the word for the place of a copy.
func PlaceOf(c kernel.Cluster, one backups.Copy) string {
	if one.Original {
		return OnItsNode
	}
	for _, p := range CopyPlaces(c) {
		if p.Dir == one.Dir() {
			return p.Word
		}
	}
	return one.Place
}

// PlacesOf returns the words for all places that an archive is, or was, at.
func PlacesOf(c kernel.Cluster, a backups.Archive) (words []string) {
	for _, one := range a.Places() {
		words = append(words, PlaceOf(c, one))
	}
	return words
}

// CopyToRead decides which copy of an archive to read: that at a place, or the best one if place is "":
// the archive on its node, as nil, if it is good there, else the first good copy. If none is good, what is
// left is read once more.
func CopyToRead(c kernel.Cluster, a backups.Archive, place string) (*backups.Copy, error) {
	if _, err := OnNode(c, a.Run); place == OnItsNode || place == "" && (len(a.Copies) == 0 || err == nil && a.OnNode()) {
		return nil, err
	}
	if place == "" {
		best := slices.MinFunc(a.Copies, backups.Better)
		return &best, nil
	}
	for i, one := range a.Copies {
		if PlaceOf(c, one) == place {
			return &a.Copies[i], nil
		}
	}
	return nil, kernel.Refuse(kernel.Advise("It is at: %s.", prose.ListOrNone(PlacesOf(c, a))), "backup %s has no copy at %q", a.Run, place)
}
