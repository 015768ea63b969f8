package stacks

import (
	"cmp"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file reads what the scripts print about images, and says which of two images can't take the other's place.

// fact is one line KEY=WORD… of a script. It has room for the longest line, so that a missing word reads as "".
type fact [11]string

// factsOf returns the lines with a key in the output of a step.
func factsOf(res model.Result, key string) (facts []fact) {
	for _, line := range printed.Lines(res.Output) {
		value, hasKey := strings.CutPrefix(line, key+"=")
		if !hasKey {
			continue
		}

		var f fact
		for i, word := range strings.SplitN(value, " ", len(f)) {
			f[i], _ = url.PathUnescape(word) // A damaged word counts as missing.
		}
		facts = append(facts, f)
	}

	return facts
}

// firstWord returns the first word of the first line with a key, or "".
func firstWord(res model.Result, key string) string {
	if facts := factsOf(res, key); len(facts) > 0 {
		return facts[0][0]
	}
	return ""
}

// listIn returns the items of a word that has commas between them.
func listIn(word string) []string {
	return strings.FieldsFunc(word, func(r rune) bool { return r == ',' })
}

// timeIn returns a time as Docker prints it, or the zero time.
func timeIn(word string) time.Time {
	t, _ := time.Parse(time.RFC3339Nano, word)
	return t.UTC()
}

// image is one image of a host.
type image struct {
	created time.Time
	// content is equal for the images of one output that differ only in other architectures.
	content string
	// builtFor is the stack for which Compose has built the image, or "".
	builtFor string
	label    string // label is the version in the image's OCI label.
	volumes  []string
	// variables contains those of the image's variables that name a version, and PGDATA.
	variables map[string]string
	// references contains the image's digests, each as REPOSITORY@DIGEST.
	references []string
}

// imagesIn returns the images in the output of a step, by ID.
func imagesIn(res model.Result) map[string]image {
	images := map[string]image{}
	for _, f := range factsOf(res, "image") {
		img := image{created: timeIn(f[1]), content: f[2], builtFor: f[3], label: f[4], variables: map[string]string{},
			references: listIn(f[7])}

		for _, volume := range listIn(f[5]) {
			img.volumes = append(img.volumes, path.Clean(volume))
		}
		slices.Sort(img.volumes)

		for _, variable := range listIn(f[6]) {
			name, value, _ := strings.Cut(variable, "=")
			img.variables[name] = value
		}
		images[f[0]] = img
	}

	return images
}

// digestsIn returns the image's digests in the repository of a tag.
func (img image) digestsIn(tag string) (digests []string) {
	for _, reference := range img.references {
		repository, digest, _ := strings.Cut(reference, "@")
		if hubPrefix.ReplaceAllString(repository, "") == repositoryOf(tag) && digestForm.MatchString(digest) {
			digests = append(digests, digest)
		}
	}
	return digests
}

// maxVersionBytes limits a version that people see.
const maxVersionBytes = 40

// version returns what an image says of its version, or "". The variable with the image's own name comes before the label, which many
// images only inherit from their base.
func (img image) version(tag string) string {
	name := strings.ToUpper(strings.ReplaceAll(path.Base(repositoryOf(tag)), "-", "_"))
	return printed.Printable(cmp.Or(img.variables[name+"_VERSION"], img.variables["PG_VERSION"], img.label), maxVersionBytes)
}

// describeChange names two images of a tag by their versions, as in "1.4 → 1.5". If those don't differ, it uses the days on which
// they were built, or else their digests.
func describeChange(change model.ImageChange, from, to image) string {
	const day = "2 Jan 2006"
	oldVersion, newVersion := from.version(change.Tag), to.version(change.Tag)
	oldDay, newDay := from.created.Format(day), to.created.Format(day)
	hasDates := from.created.Unix() > 0 && to.created.Unix() > 0 // A reproducible build has the time 0.

	switch {
	case oldVersion != newVersion:
		return cmp.Or(oldVersion, Short(change.From)) + " → " + cmp.Or(newVersion, Short(change.To))
	case newVersion != "":
		return newVersion + " → " + newVersion + " (" + Short(change.To) + ")"
	case hasDates && oldDay != newDay:
		return "built " + oldDay + " → " + newDay
	}
	return Short(change.From) + " → " + Short(change.To)
}

// mariaDBRelease matches the value of MARIADB_VERSION, such as 1:11.4.2+maria~ubu2404. Its group is the major version.
var mariaDBRelease = regexp.MustCompile(`^(?:\d+:)?(\d+\.\d+)`)

// database returns the database of an image with its major version, such as "PostgreSQL 17", or "".
func (img image) database() string {
	if m := mariaDBRelease.FindStringSubmatch(img.variables["MARIADB_VERSION"]); m != nil {
		return "MariaDB " + m[1]
	}

	for _, product := range [][2]string{{"PG_MAJOR", "PostgreSQL"}, {"MYSQL_MAJOR", "MySQL"}, {"MONGO_MAJOR", "MongoDB"}} {
		if major := img.variables[product[0]]; major != "" {
			return product[1] + " " + printed.Printable(major, maxVersionBytes)
		}
	}
	return ""
}

// incompatibility says why a service would lose sight of its data if it went from one image to another. An undo wouldn't help then,
// because Docker doesn't attach a volume again that a container has lost. The blocker is "" if the images fit.
func incompatibility(from, to image) (machine.ImageBlocker, string) {
	switch {
	case from.database() != "" && from.database() != to.database():
		return machine.BlockedByMajor, "the new image has " + cmp.Or(to.database(), "another database") + " in place of " + from.database()
	case !slices.Equal(from.volumes, to.volumes):
		return machine.BlockedByVolumes, "the new image has other volumes: " + volumeList(to) + " in place of " + volumeList(from)
	case from.variables["PGDATA"] != to.variables["PGDATA"]:
		return machine.BlockedByVolumes, "the new image keeps its data in another directory"
	}
	return "", ""
}

func volumeList(img image) string {
	const maxListBytes = 150
	return printed.Printable(prose.ListOrNone(img.volumes), maxListBytes)
}
