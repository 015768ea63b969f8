package archives

import (
	"fmt"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// OnItsNode is the word for the place where the export left an archive.
const OnItsNode = "node"

// InRestic is the word for the repository of a snapshot.
const InRestic = "restic"

// These words stand for a directory on the alsbot host. Among plain hosts, "host" would mean one of them. People may type either.
const (
	onAlsbot      = "alsbot"
	onAlsbotOfALS = "host"
)

// CopyLocation is a directory that holds copies. Word is its short name in commands and messages, such as host, s3 or host-2.
type CopyLocation struct{ Word, Dir string }

// CopyPlaces returns the places of copies: first those of the config, in its order,
// then those that are only on record.
func CopyPlaces(c model.Cluster) []CopyLocation {
	var all []CopyLocation
	count := map[string]int{}
	add := func(dir string) {
		if slices.ContainsFunc(all, func(p CopyLocation) bool { return p.Dir == dir }) {
			return
		}

		word := onAlsbot
		if !c.IsHosts() {
			word = onAlsbotOfALS
		}
		if strings.HasPrefix(dir, "s3://") {
			word = "s3"
		}

		count[word]++
		if count[word] > 1 {
			word = fmt.Sprintf("%s-%d", word, count[word])
		}

		all = append(all, CopyLocation{word, dir})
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
func PlaceOf(c model.Cluster, one backups.Copy) string {
	if one.Original {
		return OnItsNode
	}
	if strings.HasPrefix(one.Place, source.RepositoryScheme) {
		return InRestic
	}

	for _, p := range CopyPlaces(c) {
		if p.Dir == one.Dir() {
			return p.Word
		}
	}

	return one.Place
}

// PlacesOf returns the short names of all places that hold the archive or once held it.
func PlacesOf(c model.Cluster, a backups.Archive) (words []string) {
	for _, one := range a.Places() {
		words = append(words, PlaceOf(c, one))
	}
	return words
}

// CopyToRead returns the copy of an archive at a place. A nil copy stands for the original on its node. If place is "", it prefers
// a good original, and otherwise returns the best copy, even if that one was found damaged before.
func CopyToRead(c model.Cluster, a backups.Archive, place string) (*backups.Copy, error) {
	_, err := OnNode(c, a.Run)
	goodOriginal := err == nil && a.OnNode()
	if place == OnItsNode || place == "" && (len(a.Copies) == 0 || goodOriginal) {
		return nil, err
	}

	if place == "" {
		best := slices.MinFunc(a.Copies, backups.Better)
		return &best, nil
	}

	for i, one := range a.Copies {
		if strings.Replace(PlaceOf(c, one), onAlsbotOfALS, onAlsbot, 1) == strings.Replace(place, onAlsbotOfALS, onAlsbot, 1) {
			return &a.Copies[i], nil
		}
	}

	return nil, model.Refuse(model.Advise("It is at: %s.", prose.ListOrNone(PlacesOf(c, a))), "backup %s has no copy at %q", a.Run, place)
}
