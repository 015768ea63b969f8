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

// CopyPlaces returns the directories and buckets that hold copies of backups, each with a short name that people can type, such as s3.
// Those of the config come first, in its order, and then those that only the records of earlier copies name.
func CopyPlaces(c model.Cluster) []CopyLocation {
	var locations []CopyLocation
	count := map[string]int{}
	add := func(dir string) {
		if slices.ContainsFunc(locations, func(known CopyLocation) bool { return known.Dir == dir }) {
			return
		}

		word := onAlsbot
		if !c.IsHosts() {
			word = onAlsbotOfALS
		}
		if strings.HasPrefix(dir, "s3://") {
			word = "s3"
		}

		// Further locations of the same kind get a number.
		count[word]++
		if count[word] > 1 {
			word = fmt.Sprintf("%s-%d", word, count[word])
		}

		locations = append(locations, CopyLocation{Word: word, Dir: dir})
	}

	for _, configured := range c.CopyTo {
		add(strings.TrimSuffix(configured.Dir, "/"))
	}

	for _, archive := range c.History.Archives {
		for _, archiveCopy := range archive.Copies {
			add(archiveCopy.Dir())
		}
	}

	return locations
}

// PlaceOf returns the short name of the place where a copy is, such as node or s3. For an unknown location, it returns the copy's path.
func PlaceOf(c model.Cluster, archiveCopy backups.Copy) string {
	if archiveCopy.Original {
		return OnItsNode
	}
	if strings.HasPrefix(archiveCopy.Place, source.RepositoryScheme) {
		return InRestic
	}

	for _, location := range CopyPlaces(c) {
		if location.Dir == archiveCopy.Dir() {
			return location.Word
		}
	}

	return archiveCopy.Place
}

// PlacesOf returns the short names of all places that hold the archive or once held it.
func PlacesOf(c model.Cluster, a backups.Archive) (words []string) {
	for _, place := range a.Places() {
		words = append(words, PlaceOf(c, place))
	}
	return words
}

// CopyToRead chooses which file of a backup to read. place is the short name that a person typed, such as "node" or "s3". A nil result
// stands for the original on its node. If place is "", it prefers a good original, and otherwise returns the best copy, even if that
// one was found damaged before.
func CopyToRead(c model.Cluster, archive backups.Archive, place string) (*backups.Copy, error) {
	// err says why the original can't be read.
	_, err := OnNode(c, archive.Run)
	if place == OnItsNode {
		return nil, err
	}

	if place == "" {
		isOriginalGood := err == nil && archive.OnNode()
		if isOriginalGood || len(archive.Copies) == 0 {
			return nil, err
		}
		best := slices.MinFunc(archive.Copies, backups.Better)
		return &best, nil
	}

	// People may type either of the two words for the alsbot host.
	normalize := func(word string) string { return strings.Replace(word, onAlsbotOfALS, onAlsbot, 1) }
	for i, archiveCopy := range archive.Copies {
		if normalize(PlaceOf(c, archiveCopy)) == normalize(place) {
			return &archive.Copies[i], nil
		}
	}

	return nil, model.Refuse(model.Advise("It is at: %s.", prose.ListOrNone(PlacesOf(c, archive))),
		"backup %s has no copy at %q", archive.Run, place)
}
