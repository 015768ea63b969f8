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

// This file plans one archive of files, and compares its places with those of the previous backup.

// ownDirectories returns the absolute paths at which alsbot keeps backups, copies and snapshots on a host.
func (h host) ownDirectories(c model.Cluster) []string {
	directories := []string{c.BackupDir}
	if h.isOwn {
		for _, location := range c.CopyTo {
			directories = append(directories, strings.TrimSuffix(location.Dir, "/"))
		}
	}

	repo, _ := repositoryOn(c, h.host)
	directories = append(directories, source.LocalRepository(repo.address))
	return slices.DeleteFunc(directories, func(dir string) bool { return !path.IsAbs(dir) })
}

// takesWhateverExists reports whether a part saves whatever its host has at its paths, without shares, as a stack does.
// No path of such a part has to contain files.
func (l *listing) takesWhateverExists(part source.Part) bool {
	return part.Kind == source.Compose || l.skipsShares[part.Name()]
}

// planFiles returns the arguments that tell the script measure.sh what to archive for a list of paths or a Compose stack. It records in
// work what the archive leaves out, and which folders and volumes of the last backup are watched for lost files.
func (l *listing) planFiles(work *model.SeriesWork, c model.Cluster) (args []string) {
	part := &work.Part
	// These paths lie within the archive's own, and have separate backups.
	apart := l.savedSeparately(*part)
	for _, claimed := range apart {
		part.Layout.Apart = prose.Unique(append(part.Layout.Apart, claimed.label()))
	}
	part.Layout.Excluded = l.exclusionsOf(*part, apart, c)
	work.Earlier = l.watchedPlaces(*part, apart)

	if l.takesWhateverExists(*part) {
		args = append(args, "--skip-shares")
	}
	for _, pattern := range part.Layout.Excluded {
		args = append(args, "--exclude="+strings.TrimSuffix(pattern, "/"))
	}
	for _, place := range part.Layout.Places {
		args = append(args, "--place="+place.Path)
	}

	args = slices.Concat(args, mountOptions(work.Earlier), l.facts.startOptions(*part))
	for _, configured := range part.Paths {
		if slices.Contains(coverage.Roots, configured) { // Each child of a root such as /var/www is then measured by itself.
			args = append(args, "--divide="+configured)
		}
	}

	return append(args, l.pathArgs(*part, apart, c)...)
}

// exclusionsOf returns all patterns that one planned archive (part) leaves out. They cover the config's `exclude`, the paths in apart,
// which have separate backups, and alsbot's own directories and secrets.
func (l *listing) exclusionsOf(part source.Part, apart []claim, c model.Cluster) []string {
	patterns := slices.Clone(l.excluded[part.Name()])
	for _, claimed := range apart {
		if claimed.owner.Kind.HasServers() { // A data directory itself stays in, for its owner and mode.
			patterns = append(patterns, source.Literal(claimed.path)+"/*")
		} else {
			patterns = append(patterns, source.Literal(claimed.path))
		}
	}

	if l.takesWhateverExists(part) {
		for _, dir := range l.ownDirectories(c) {
			configured := nearestEnclosing(part.Paths, dir)
			isBelowPath := configured != "" && configured != dir
			if isBelowPath && dir != c.BackupDir { // The script leaves the backup directory out by itself.
				patterns = append(patterns, source.Literal(dir))
			}
		}
	}

	secrets := c.Secrets.On(l.isOwn)
	return append(patterns, secrets.Patterns(part.Paths)...)
}

// pathArgs returns the paths of one planned archive (part) as arguments of measure.sh. Before a path may come an option that marks it as
// a secret of alsbot, or says whether it may be empty. apart contains the paths that the archive leaves to separate backups.
func (l *listing) pathArgs(part source.Part, apart []claim, c model.Cluster) (args []string) {
	secrets := c.Secrets.On(l.isOwn)
	for _, configured := range part.Paths {
		sharesWithOtherSeries := slices.ContainsFunc(apart, func(claimed claim) bool {
			return source.IsWithin(claimed.path, l.facts.Real(configured))
		})
		mayBeEmpty := l.takesWhateverExists(part) || sharesWithOtherSeries

		switch {
		case secrets.Has(configured):
			args = append(args, "--secret")
		case !mayBeEmpty:
			args = append(args, l.emptyPathOptions(configured)...)
		}
		args = append(args, configured)
	}
	return args
}

// mountOptions returns the options that make a backup check whether the disks which its last archive read are still mounted. earlier
// contains that archive's folders, and may be nil. A mount point is measured even without its disk, so that the backup sees if the files
// moved there.
func mountOptions(earlier *source.Earlier) (options []string) {
	if earlier == nil {
		return nil
	}

	for _, place := range earlier.Places {
		if place.Mount != "" {
			options = append(options, "--mount="+place.Mount)
		}
		if place.Mount == place.Path {
			options = append(options, "--place="+place.Path)
		}
	}
	return prose.Unique(options)
}

// sharedMarks returns what each archive's script has to know about the whole host: which containers it may pause, and which paths
// the host's backups save, including the data directories of dumped servers. A link to one of those paths loses no data.
// The host gets these marks once. In each step, they would make the plan grow with the square of the number of archives.
func (l *listing) sharedMarks(c model.Cluster) []string {
	marks := append(l.pauseMarks(c), "saved="+l.dir)
	for _, claimed := range l.claims {
		if claimed.owner.Kind.HasServers() {
			marks = append(marks, "dumped="+claimed.path)
		}
	}

	secrets := c.Secrets.On(l.isOwn)
	for _, work := range l.series {
		for _, configured := range work.Part.Paths {
			if !secrets.Has(configured) {
				marks = append(marks, "saved="+configured)
			}
		}
	}
	return marks
}

// watchedPlaces returns the folders, files and volumes of the last verified backup that a new archive (part) should contain too, so that
// their loss is noticed. It returns nil if there are none. The part's layout must already contain its exclusions. apart contains the paths
// that the new archive leaves to separate backups.
func (l *listing) watchedPlaces(part source.Part, apart []claim) *source.Earlier {
	last, exists := l.lastVerified(part)
	if !exists {
		return nil
	}

	var places []source.Subtree
	for _, place := range last.Source.Layout.Places {
		// Since is set only for paths with files that are watched, and Mount for those on a disk of their own.
		isWatched := !place.Since.IsZero() || place.Mount != ""
		if !isWatched || hasLeftStack(part, place) {
			continue
		}

		hasMovedToOtherSeries := slices.ContainsFunc(apart, func(claimed claim) bool {
			isNewClaim := !slices.Contains(last.Source.Layout.Apart, claimed.label())
			return isNewClaim && source.IsWithin(claimed.path, place.Path)
		})
		isExcludedNow := source.Source{Exclude: part.Layout.Excluded}.ExcludedBy(place.Path) != ""
		if !hasMovedToOtherSeries && !isExcludedNow {
			places = append(places, place)
		}
	}

	if len(places) == 0 {
		return nil
	}
	return &source.Earlier{Backup: last.Run, Places: places}
}

// hasLeftStack reports whether a planned archive (part) is of a Compose stack that no longer uses a folder or volume of its last backup.
// Its absence is no loss then. A disk that was mounted within the stack's paths still belongs to it, although the plan doesn't list that
// disk.
func hasLeftStack(part source.Part, place source.Subtree) bool {
	if part.Kind != source.Compose {
		return false
	}

	_, isPlanned := part.Layout.Find(place.Key())
	isDiskWithinStack := place.Mount == place.Path && nearestEnclosing(part.Paths, place.Path) != ""
	return !isPlanned && !isDiskWithinStack
}

// readPlaces returns the folders, files and volumes that take.sh measured one by one for a new archive, with what the plan knows of them.
// Later backups compare those to notice losses. divided contains the roots, such as /var/www, whose children were each measured.
func readPlaces(work model.SeriesWork, output []byte, c model.Cluster) (places []source.Subtree, divided []string) {
	configuredAs := map[string]string{} // This maps a real path to the path in the config that led to it.
	isRead := map[string]bool{}
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := strings.Split(value, " "); {
		case key == "top" && len(words) == 2: // The words are the position of a configured path, counted from 1, and its real path in hex.
			position, err := strconv.Atoi(words[0])
			isValid := err == nil && 1 <= position && position <= len(work.Part.Paths)
			if isValid {
				configuredAs[fromHex(words[1])] = work.Part.Paths[position-1]
			}

		case key == "others" && len(words) == 2: // The words are a root's path, and how many of its children were only counted.
			name, _ := url.QueryUnescape(words[0]) // The script encoded it.
			if last := len(places) - 1; last >= 0 && places[last].Path == name {
				places[last].Others = prose.ParseBytes(words[1])
			}

		case key == "place" && len(words) >= minPlaceWords:
			name, err := url.QueryUnescape(words[0])
			if err != nil || !isListable(name) || isRead[name] {
				continue
			}
			isRead[name] = true

			place := withMeasurements(plannedPlace(work.Part, name, configuredAs[name]), words)
			isWatchedForLoss := work.Part.Kind == source.Compose || nearestEnclosing(divided, name) != ""
			if place.HasFiles && isWatchedForLoss {
				place.Since = c.PlannedAt()
			}
			if words[1] == "divided" {
				divided = append(divided, name)
			}
			places = append(places, place)
		}
	}

	return places, divided
}

// plannedPlace returns the entry that a planned archive (part) has for the folder, file or volume at a real path, or else a new entry.
// configured is the path in the config that led to that real path, or "".
func plannedPlace(part source.Part, realPath, configured string) source.Subtree {
	for _, planned := range part.Layout.Places {
		if planned.Path == realPath {
			return planned
		}
	}

	place := source.Subtree{Path: realPath}
	if configured != realPath {
		place.Link = configured
	}
	return place
}

// minPlaceWords is how many words a line `place=` of take.sh has at least: PATH TYPE FILES BYTES MOUNT. The inode may follow.
const minPlaceWords = 5

// withMeasurements returns the entry of a folder, file or volume with what take.sh measured of it. words contains PATH TYPE FILES BYTES
// MOUNT, and maybe the inode. The types "f" and "l" are a file and a link. The root filesystem is recorded as no mount.
func withMeasurements(place source.Subtree, words []string) source.Subtree {
	place.IsFile = words[1] == "f" || words[1] == "l"
	place.Files = prose.ParseBytes(words[2])
	place.Bytes = prose.ParseBytes(words[3])
	place.HasFiles = place.Files > 0
	place.Inode = strings.Join(words[minPlaceWords:], "")

	place.Mount, _ = url.QueryUnescape(words[4]) // The script encoded it.
	if place.Mount == "/" {
		place.Mount = ""
	}
	return place
}

// readParents returns the owners and modes of the folders above a new archive's paths, which a restore may have to create.
// For a Compose stack, it leaves out the names of the owners, because a container knows its users by number.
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

// readUsers returns the owners of a new archive's files. A stack has none, because a container knows its users by number.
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

// describePlaces records which folders, files and volumes (places) a new archive contains, and which lost their files since the last
// verified backup. It reports whether the loss of whole places, such as a deleted site in /var/www, explains why the archive is too small.
func describePlaces(a *backups.Archive, work model.SeriesWork, res model.Result, c model.Cluster) (isExplained bool) {
	layout := a.Source.Layout
	var divided []string
	layout.Places, divided = readPlaces(work, res.Output, c)
	layout.Parents = readParents(res, work.Part.Kind)
	layout.Users = readUsers(res, work.Part.Kind)

	// night contains the circumstances of this backup that decide how serious a loss is.
	night := source.Night{At: c.PlannedAt(), HasShrunk: comparedSize(work, *a) < work.MinSize, IsOfStack: work.Part.Kind == source.Compose}
	for _, value := range valuesOf(res, "unmounted") {
		night.Unmounted = append(night.Unmounted, decodedWords(value)[0])
	}

	// If the script couldn't examine any place, nothing counts as lost.
	_, isUnsurveyed := a.Notes.Of(source.Unsurveyed)
	sawNoPlaces := isUnsurveyed && len(layout.Places) == 0
	var earlier source.Earlier
	if work.Earlier != nil && !sawNoPlaces {
		earlier.Backup = work.Earlier.Backup
		for _, place := range work.Earlier.Places {
			if canBeLost(place, night, divided, a.Notes) {
				earlier.Places = append(earlier.Places, place)
			}
		}
	}
	layout, change := layout.After(earlier, night)

	// The smaller size is explained if the remaining places are still large enough, compared with their own earlier size.
	c.History.Sizes = []int64{change.Before}
	layout.BeginsAnew = night.HasShrunk && change.HasDepartures && change.Now >= archives.MinSize(c)

	a.Source.Layout = layout
	a.Notes = a.Notes.WithLosses(layout)
	return layout.BeginsAnew
}

// canBeLost reports whether a new archive counts it as a loss if a folder, file or volume of the last backup is gone. That holds for all
// of a Compose stack, and for whatever is within the roots in divided, such as /var/www. notes contains the new archive's notes.
func canBeLost(place source.Subtree, night source.Night, divided []string, notes source.Notes) bool {
	if night.IsOfStack || nearestEnclosing(divided, place.Path) != "" {
		return true
	}

	// Elsewhere, only a lost disk counts. A configured path that is absent or empty fails the backup instead.
	isDiskLostNow := slices.Contains(night.Unmounted, place.Mount)
	wasDiskLostBefore := place.Lost != nil && place.Mount != ""
	if !isDiskLostNow && !wasDiskLostBefore {
		return false
	}
	return nearestEnclosing(notes.AbsentPaths(), cmp.Or(place.Link, place.Path)) == ""
}
