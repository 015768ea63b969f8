package hostbackup

import (
	"cmp"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/coverage"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file plans one archive of files, and compares its places with those of the night before.

// ownDirectories returns where alsbot keeps backups, copies and snapshots on a host.
func (h host) ownDirectories(c model.Cluster) []string {
	own := []string{c.BackupDir}
	for _, to := range c.CopyTo {
		if h.isOwn {
			own = append(own, strings.TrimSuffix(to.Dir, "/"))
		}
	}
	r, _ := repositoryOn(c, h.host)
	own = append(own, source.LocalRepository(r.address))
	return slices.DeleteFunc(own, func(dir string) bool { return !path.IsAbs(dir) })
}

// followsServer reports whether a part takes whatever its host has, without shares. No path of such a part has to have files.
func (l *listing) followsServer(part source.Part) bool {
	return part.Kind == source.Compose || l.skipsShares[part.Name()]
}

// planFiles returns the arguments of measure.sh for some files. It notes in the work what is left to other series.
func (l *listing) planFiles(work *model.SeriesWork, c model.Cluster) (args []string) {
	part := &work.Part
	patterns := slices.Clone(l.excluded[part.Name()])
	apart := l.apartFrom(*part)
	for _, other := range apart {
		part.Layout.Apart = prose.Unique(append(part.Layout.Apart, other.label()))
		if other.owner.Kind.HasServers() {
			patterns = append(patterns, source.Literal(other.path)+"/*")
		} else {
			patterns = append(patterns, source.Literal(other.path))
		}
	}

	if l.followsServer(*part) {
		args = append(args, "--skip-shares")
		for _, dir := range l.ownDirectories(c) {
			if listed := nearest(part.Paths, dir); listed != "" && listed != dir && dir != c.BackupDir { // The script knows that one.
				patterns = append(patterns, source.Literal(dir))
			}
		}
	}

	secrets := c.Secrets.On(l.isOwn)
	patterns = append(patterns, secrets.Patterns(part.Paths)...)
	part.Layout.Excluded = patterns
	for _, pattern := range patterns {
		args = append(args, "--exclude="+strings.TrimSuffix(pattern, "/"))
	}

	for _, p := range part.Layout.Places {
		args = append(args, "--place="+p.Path)
	}

	work.Earlier = l.watchedPlaces(*part, source.Source{Exclude: patterns}, apart)
	args = slices.Concat(args, mountOptions(work.Earlier), l.otherPaths(*part), l.facts.startOptions(*part))
	for _, listed := range part.Paths {
		if slices.Contains(coverage.Roots, listed) {
			args = append(args, "--divide="+listed)
		}
	}

	for _, listed := range part.Paths {
		mayBeHollow := slices.ContainsFunc(apart, func(c claim) bool { return source.IsWithin(c.path, l.facts.Real(listed)) })
		switch {
		case secrets.Has(listed):
			args = append(args, "--secret")
		case !l.followsServer(*part) && !mayBeHollow:
			args = append(args, l.emptyPathOptions(listed)...)
		}
		args = append(args, listed)
	}

	return args
}

// mountOptions returns the options that ask whether the disks of some earlier places are still mounted.
// A mount point stays a place without its disk, so that the backup sees if the files have moved there.
func mountOptions(earlier *source.Earlier) (options []string) {
	for _, p := range cmp.Or(earlier, &source.Earlier{}).Places {
		if p.Mount != "" {
			options = append(options, "--mount="+p.Mount)
		}
		if p.Mount == p.Path {
			options = append(options, "--place="+p.Path)
		}
	}
	return prose.Unique(options)
}

// otherPaths returns the options that name the paths of the host's other series. A link to one of those loses nothing.
func (l *listing) otherPaths(part source.Part) (options []string) {
	for _, c := range l.claims {
		if c.owner.Kind.HasServers() {
			options = append(options, "--dumped="+c.path)
		}
	}

	for _, other := range l.series {
		for _, covered := range other.Part.Paths {
			if !slices.Contains(part.Paths, covered) {
				options = append(options, "--also="+covered)
			}
		}
	}
	return options
}

// watchedPlaces returns the places of a series' last verified backup that the new one should have too. It returns nil if there are none.
func (l *listing) watchedPlaces(part source.Part, today source.Source, apart []claim) *source.Earlier {
	i := slices.IndexFunc(l.verified, func(a backups.Archive) bool { return a.File == part.Name() })
	if i < 0 {
		return nil
	}

	last := l.verified[i].Source.Layout
	places := slices.DeleteFunc(slices.Clone(last.Places), func(p source.Subtree) bool {
		_, isPlanned := part.Layout.Find(p.Key())
		hasLeftStack := part.Kind == source.Compose && !isPlanned && (p.Mount != p.Path || nearest(part.Paths, p.Path) == "")
		hasMoved := slices.ContainsFunc(apart, func(c claim) bool {
			return !slices.Contains(last.Apart, c.label()) && source.IsWithin(c.path, p.Path)
		})
		isWatched := !p.Since.IsZero() || p.Mount != ""
		return !isWatched || hasLeftStack || hasMoved || today.ExcludedBy(p.Path) != ""
	})

	if len(places) == 0 {
		return nil
	}
	return &source.Earlier{Backup: l.verified[i].Run, Places: places}
}

// readPlaces returns the places that take.sh has printed, with what the plan knows of them. divided has the roots whose children are places.
func readPlaces(work model.SeriesWork, output []byte, c model.Cluster) (places []source.Subtree, divided []string) {
	links := map[string]string{}
	isRead := map[string]bool{}
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		words := strings.Split(value, " ")
		if n, err := strconv.Atoi(words[0]); key == "top" && len(words) == 2 && err == nil && n >= 1 && n <= len(work.Part.Paths) {
			links[fromHex(words[1])] = work.Part.Paths[n-1]
		}
		name, err := url.QueryUnescape(words[0])
		if last := len(places) - 1; key == "others" && len(words) == 2 && last >= 0 && places[last].Path == name {
			places[last].Others = prose.ParseBytes(words[1])
		}
		if key != "place" || len(words) < 5 || err != nil || !isListable(name) || isRead[name] {
			continue
		}
		isRead[name] = true

		p := source.Subtree{Path: name}
		if i := slices.IndexFunc(work.Part.Layout.Places, func(planned source.Subtree) bool { return planned.Path == name }); i >= 0 {
			p = work.Part.Layout.Places[i]
		} else if links[name] != name {
			p.Link = links[name]
		}
		p.IsFile = words[1] == "f" || words[1] == "l"
		p.Files, p.Bytes = prose.ParseBytes(words[2]), prose.ParseBytes(words[3])
		p.HasFiles = p.Files > 0
		if p.Mount, _ = url.QueryUnescape(words[4]); p.Mount == "/" { // The script has encoded it.
			p.Mount = ""
		}
		p.Inode = strings.Join(words[5:], "")
		if p.HasFiles && (work.Part.Kind == source.Compose || nearest(divided, name) != "") {
			p.Since = c.PlannedAt()
		}
		if words[1] == "divided" {
			divided = append(divided, name)
		}
		places = append(places, p)
	}
	return places, divided
}

// readParents returns the folders above the places of a new archive. A container knows its users by number.
func readParents(res model.Result, kind source.Kind) (parents []source.Folder) {
	for _, value := range valuesOf(res, "parent") {
		words := decodedWords(value)
		folder := source.Folder{Path: words[0], Owner: words[1], Mode: words[2]}
		if kind != source.Compose {
			folder.Names = words[3]
		}
		parents = append(parents, folder)
	}
	return parents
}

// readUsers returns the owners of a new archive's files.
func readUsers(res model.Result, kind source.Kind) (users []source.User) {
	if kind == source.Compose {
		return nil
	}

	for _, value := range valuesOf(res, "user") {
		words := decodedWords(value)
		users = append(users, source.User{ID: words[0], Name: words[1]})
	}
	return users[:min(len(users), source.MaxUsers)]
}

// describePlaces gives a new archive its layout. It reports whether the loss of whole places explains why the archive is too small.
func describePlaces(a *backups.Archive, work model.SeriesWork, res model.Result, c model.Cluster) (isExplained bool) {
	layout := a.Source.Layout
	var divided []string
	layout.Places, divided = readPlaces(work, res.Output, c)
	layout.Parents = readParents(res, work.Part.Kind)
	layout.Users = readUsers(res, work.Part.Kind)

	night := source.Night{At: c.PlannedAt(), HasShrunk: archives.DataSize(*a) < work.MinSize, IsOfStack: work.Part.Kind == source.Compose}
	for _, value := range valuesOf(res, "unmounted") {
		night.Unmounted = append(night.Unmounted, decodedWords(value)[0])
	}

	earlier := *cmp.Or(work.Earlier, &source.Earlier{})
	earlier.Places = slices.DeleteFunc(slices.Clone(earlier.Places), func(p source.Subtree) bool {
		if night.IsOfStack || nearest(divided, p.Path) != "" {
			return false
		}
		// Outside of those, only a lost disk counts. A listed path that is absent or empty fails the series.
		hasLostItsDisk := slices.Contains(night.Unmounted, p.Mount) || p.Lost != nil && p.Mount != ""
		return !hasLostItsDisk || nearest(a.Notes.AbsentPaths(), cmp.Or(p.Link, p.Path)) != ""
	})
	if _, isBlind := a.Notes.Of(source.Unsurveyed); isBlind && len(layout.Places) == 0 {
		earlier.Places = nil
	}

	layout, change := layout.After(earlier, night)
	c.History.Sizes = []int64{change.Before}
	layout.BeginsAnew = night.HasShrunk && change.HasDepartures && change.Now >= archives.MinSize(c)
	a.Source.Layout, a.Notes = layout, a.Notes.WithLosses(layout)
	return layout.BeginsAnew
}
