package als

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/backups"
)

// onItsNode is the word for the place where the export left an archive.
const onItsNode = "node"

// place is a directory that holds copies, and the word by which people know it:
// host, s3, and host-2 for the second one.
type place struct{ word, dir string }

// copyPlaces returns the places of copies: first those of the config, in its order,
// then those that are only on record.
func copyPlaces(c Cluster) []place {
	var all []place
	count := map[string]int{}
	add := func(dir string) {
		if slices.ContainsFunc(all, func(p place) bool { return p.dir == dir }) {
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

// placeOf returns the word for the place of a copy.
func placeOf(c Cluster, one backups.Copy) string {
	if one.Original {
		return onItsNode
	}
	for _, p := range copyPlaces(c) {
		if p.dir == one.Dir() {
			return p.word
		}
	}
	return one.Place
}

// placesOf returns the words for all places that an archive is, or was, at.
func placesOf(c Cluster, a backups.Archive) (words []string) {
	for _, one := range a.Places() {
		words = append(words, placeOf(c, one))
	}
	return words
}

// copyToRead decides which copy of an archive to read: that at a place, or the best one if place is "":
// the archive on its node, as nil, if it is good there, else the first good copy. If none is good, what is
// left is read once more.
func copyToRead(c Cluster, a backups.Archive, place string) (*backups.Copy, error) {
	if _, err := archiveOnNode(c, a.Run); place == onItsNode || place == "" && (len(a.Copies) == 0 || err == nil && a.OnNode()) {
		return nil, err
	}
	if place == "" {
		best := slices.MinFunc(a.Copies, backups.Better)
		return &best, nil
	}
	for i, one := range a.Copies {
		if placeOf(c, one) == place {
			return &a.Copies[i], nil
		}
	}
	return nil, refuse(Advise("It is at: %s.", orNone(placesOf(c, a))), "backup %s has no copy at %q", a.Run, place)
}
