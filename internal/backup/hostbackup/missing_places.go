package hostbackup

import (
	"maps"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/backup/archives"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/model/source"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file plans the files of `restore --missing`. They are unpacked on the disk of their place, and renamed when they are whole.

// liveTargets is what missing/look.sh found at the live paths of the saved places.
type liveTargets struct {
	at map[string]liveTarget
	// free contains the bytes that alsbot may write on each disk.
	free map[string]int64
	// dockerRoot is "" unless Docker runs. isStandalone is true if the host has only the program docker-compose.
	dockerRoot   string
	isStandalone bool
	// stopped contains the containers that an earlier --replace left stopped.
	stopped []string
}

// liveTarget is what the host has at the path of one saved place, as spots.pl printed it.
type liveTarget struct {
	// mount is the path's mount point. disk is the top of its filesystem, from which a folder can be renamed to the path.
	state, mount, disk string
	isLinked           bool  // A folder above the path is a link.
	volumeCreated      int64 // volumeCreated is the Unix time at which a volume was created, or 0 if a restore filled it.
	otherChildren      int64 // otherChildren counts the children that are no places of their own.
	// hasOldData is true if the run that is undone set data of the place aside.
	hasOldData bool
	// size is nil if the path has no files, or is still the very folder that the backup read.
	size *targetSize
}

type targetSize struct {
	files, bytes int64
	inode        string
	created      time.Time // created is zero if the filesystem doesn't record it.
}

func (t liveTarget) isAbsent() bool { return t.state == "absent" }

// isFree reports whether a restore can put files at the path without overwriting anybody's data.
func (t liveTarget) isFree() bool {
	return t.isAbsent() || t.state == "empty" || t.state == "unfinished"
}

// readLiveTargets parses the output of missing/look.sh, which tells a restore what the host has now at each path of its backups.
// The output also has each disk's free space, and facts about Docker. The first word of most lines is a path.
func readLiveTargets(output []byte) liveTargets {
	targets := liveTargets{at: map[string]liveTarget{}, free: map[string]int64{}}
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := decodedWords(value); key {
		// The line has the path's state, such as "absent" or "empty", its mount point, and its disk.
		case "spot":
			targets.at[words[0]] = liveTarget{state: words[1], mount: words[2], disk: words[3], isLinked: words[4] == "1",
				volumeCreated: prose.ParseBytes(words[5])}
		case "size":
			live := targets.at[words[0]]
			// The inode is printed as NUMBER-BIRTH, with the time of creation in Unix seconds.
			_, birth, _ := strings.Cut(words[3], "-")
			live.size = &targetSize{files: prose.ParseBytes(words[1]), bytes: prose.ParseBytes(words[2]), inode: words[3],
				created: timeOf(birth)}
			targets.at[words[0]] = live
		case "others":
			live := targets.at[words[0]]
			live.otherChildren = prose.ParseBytes(words[1])
			targets.at[words[0]] = live
		// An earlier `restore --replace` has moved this path's data aside.
		case "begun":
			live := targets.at[words[0]]
			live.hasOldData = true
			targets.at[words[0]] = live
		case "stopped":
			targets.stopped = append(targets.stopped, words[0])
		case "free":
			targets.free[fromHex(words[0])] = prose.ParseBytes(words[1])
		case "dockerroot":
			targets.dockerRoot = words[0]
		case "standalone":
			targets.isStandalone = true
		}
	}

	return targets
}

// of returns what the host has now at the path of a folder, file or volume of a backup. The host lists the children of a root such as
// /var/www by itself. So a child that it didn't list is absent, and would be on that root's disk. On a network share, it has the root's
// state.
func (t liveTargets) of(p savedPlace) liveTarget {
	live, isListed := t.at[p.Path]
	if isListed || p.root() == "" {
		return live
	}

	root := t.at[p.root()]
	if root.state == string(placeShare) {
		return root
	}
	return liveTarget{state: "absent", mount: root.mount, disk: root.disk, isLinked: root.isLinked}
}

// placement is a place of a backup, with the live path to which it would be restored, and what the host has there.
type placement struct {
	savedPlace
	target string
	liveTarget
	// prelude is the argument of put.sh that prepares a volume or a root, or "".
	prelude string
}

// isMadeAnew reports whether somebody created the live folder, volume or file after its backup, and it lacks most of that backup's files.
// An application does that when it starts without its data. Of single files, only those that a container mounts count, because an editor
// saves any other file as a new one.
func (pl placement) isMadeAnew() bool {
	isUnmountedFile := pl.IsFile && pl.Container == ""
	// A free path has no data. size is nil if the path has no files, or is still the very folder that was backed up.
	if pl.isFree() || pl.size == nil || isUnmountedFile {
		return false
	}

	isRecreated := pl.size.inode != pl.Inode
	if pl.Inode == "" { // The backup didn't record the inode.
		isRecreated = mayBeCreatedAfter(pl.size.created, pl.backup.Taken())
	}
	return isRecreated && pl.IsMostlyMissingIn(pl.size.files, pl.size.bytes)
}

// tooFewFiles says why `restore --missing` leaves a live folder or volume alone that was created after its backup, and lacks most of that
// backup's files. The advice names the commands that replace it.
func (rp *restorePlan) tooFewFiles(pl placement) blocker {
	live := prose.Count(int(pl.size.files), "file") + " with " + prose.Size(pl.size.bytes)
	saved := prose.Size(pl.Bytes)
	if pl.Files > 0 {
		saved = prose.Count(int(pl.Files), "file") + " with " + saved
	}

	replacePlace := model.Advise("To replace only that, type %s.", replaceCommand(rp.cluster, pl.backup.Run, pl.Path))
	return blocker{"it was created after its backup, and has " + live + " where the backup has " + saved,
		replacePlace.And(rp.offerWholeStack(pl.backup.Source.Stack))}
}

// offerWholeStack advises the command that replaces all data of a stack. The advice is empty unless the stack has a backup.
func (rp *restorePlan) offerWholeStack(stack string) model.Advice {
	if _, isSaved := rp.projects[stack]; !isSaved {
		return model.Advice{}
	}

	series := model.Quote(source.StackName(stack))
	return model.Advise("To replace all data of the stack, type %s.",
		latestOnHost(rp.cluster, rp.expectedData.host, rp.before, "--of", series, "--"+flagReplace))
}

// batch contains the places that one pass over an archive unpacks onto one disk.
type batch struct {
	backup backups.Archive
	disk   string
	// members are moved to their live paths one by one. A place below a member comes with that member, and is no member itself.
	members []placement
	// paths contains the saved paths of the members, and of the places that come with them.
	paths []string
	// entry is the batch's index among the plan's series, and stage the private directory into which it is unpacked.
	entry int
	stage string
}

// hasMemberAround reports whether a saved path is that of a member, or lies below one.
func (b *batch) hasMemberAround(savedPath string) bool {
	return slices.ContainsFunc(b.members, func(member placement) bool { return source.IsWithin(savedPath, member.Path) })
}

// partWithPlaces returns the part that stands for some places of a backup in a plan's entry.
func partWithPlaces(a backups.Archive, places ...source.Subtree) source.Part {
	part := a.Source.Identity()
	part.Layout.Places = places
	return part
}

// planPlaces returns the steps that put back the folders, files and volumes which are absent or empty on the host, and their clean-up.
// Each batch of them is unpacked from one backup onto one disk, and then moved to its live paths.
func (rp *restorePlan) planPlaces() (steps, cleanup []model.Step) {
	missing := rp.findMissingPlaces()
	for _, pl := range missing {
		if pl.isFallback {
			rp.warnOfFallback(pl.backup)
		}
	}

	batches := rp.batchesOf(missing)
	for _, b := range batches {
		put := rp.put(b, stepOfEntry(b.entry, "put "+rp.nameOf(b)+" in place"), rp.argsForPresentPaths(b)...)
		steps = append(steps, rp.unpack(b), put.Tolerated())
	}
	return steps, rp.cleanDisks(batches)
}

// maxListed is how many places one command lists, because the length of a command line is limited.
const maxListed = 100

// argsForPresentPaths returns the arguments that tell put.pl about the live data below the folders that a batch restores (its members).
// They name each path there that still has files. If those are too many, they instead make put.pl add only the children that are missing.
func (rp *restorePlan) argsForPresentPaths(b *batch) []string {
	var memberPaths, present []string
	for _, member := range b.members {
		memberPaths = append(memberPaths, member.target)
	}
	for _, livePath := range slices.Sorted(maps.Keys(rp.targets.at)) {
		member := nearestEnclosing(memberPaths, livePath)
		isBelowMember := member != "" && member != livePath
		if isBelowMember && !rp.targets.at[livePath].isFree() {
			present = append(present, livePath)
		}
	}

	if len(present) > maxListed {
		return keyed("fill", memberPaths)
	}
	return keyed("spot", present)
}

// batchesOf groups the folders, files and volumes to restore into batches, each of which is unpacked from one backup onto one disk.
// placements must be sorted by path. Each batch gets an entry in the plan's Series, and a private directory on its disk to unpack into.
func (rp *restorePlan) batchesOf(placements []placement) (batches []*batch) {
	for _, pl := range placements {
		batches = addToBatches(batches, pl)
	}

	for _, b := range batches {
		b.entry = rp.add(partWithPlaces(b.backup, rp.placesToShow(b)...), b.backup)
		b.stage = path.Join(b.disk, ".alsbot-"+rp.host.tag()+"-"+rp.cluster.Run+"-"+strconv.Itoa(b.entry))
	}
	return batches
}

func (rp *restorePlan) nameOf(b *batch) string { return nameOfEntry(rp.plan.Series[b.entry]) }

// cleanDisks returns the step that removes what is left of the unpacked files of some batches. Without batches, it returns no step.
func (rp *restorePlan) cleanDisks(batches []*batch) []model.Step {
	var disks []string
	for _, b := range batches {
		disks = append(disks, b.disk)
	}
	if len(disks) == 0 {
		return nil
	}

	step := rp.host.step(stepSweep.For("disks", ""), missingCleanScript, source.Part{}, prose.Unique(disks)...)
	return []model.Step{step.AsCleanup().Tolerated()}
}

// warnOfFallback warns that an older backup is restored, because the newest snapshot is no longer in its repository.
func (rp *restorePlan) warnOfFallback(older backups.Archive) {
	text := "The newest backup of " + older.File + " is no longer in its repository, so that of " + rp.cluster.FormatTime(older.Taken()) +
		" takes its place"
	warnOnce(&rp.plan, text, model.Advice{}, older.Run, "fallback")
}

// findMissingPlaces returns the folders, files and volumes that `restore --missing` puts back, and records in the plan why the others stay.
// One that had no files comes back only for its owner and mode. It must be absent, and files of the same stack or list of paths must
// come back too.
func (rp *restorePlan) findMissingPlaces() (missing []placement) {
	// A series is the backups of one stack or list of paths. The maps have its name as their key.
	present := map[string][]source.Subtree{}
	getsFiles := map[string]bool{}
	var backupsWithPresent []backups.Archive

	for _, saved := range rp.places {
		pl, isLocated := rp.locate(saved)
		if !isLocated {
			continue
		}
		if pl.state == "files" && pl.otherChildren < pl.Others { // A child is gone that the backup only counted.
			pl.state = "unfinished"
			pl.prelude = keyed("fill", []string{pl.Path})[0]
		}

		series := saved.backup.File
		part := partWithPlaces(saved.backup, saved.Subtree)
		why := rp.blockerOf(pl)
		isFileOfStack := saved.IsFile && saved.backup.Source.Kind == source.Compose
		canBeCreated := pl.isAbsent() && !why.isSet()
		switch {
		case pl.isMadeAnew():
			rp.refuse(part, rp.tooFewFiles(pl))
		case !pl.isFree() && isFileOfStack: // In a message, these files would crowd out the folders and volumes.
		// The host still has the data.
		case !pl.isFree() && saved.HasFiles:
			if present[series] == nil {
				backupsWithPresent = append(backupsWithPresent, saved.backup)
			}
			present[series] = append(present[series], saved.Subtree)
		case !saved.HasFiles && !canBeCreated: // No files are lost, so there is nothing to report.
		case why.isSet():
			rp.refuse(part, why)
		default:
			rp.reserveSpace(pl)
			getsFiles[series] = getsFiles[series] || saved.HasFiles
			missing = append(missing, pl)
		}
	}

	for _, a := range backupsWithPresent {
		rp.skipPresent(partWithPlaces(a, present[a.File]...))
	}
	return slices.DeleteFunc(missing, func(pl placement) bool { return !getsFiles[pl.backup.File] })
}

// neededSpace returns the bytes that the place takes when it is unpacked. It can't take more than its whole backup.
func (pl placement) neededSpace() int64 { return min(pl.Bytes, unpackedSize(pl.backup)) }

// reserveSpace subtracts what a place needs from the free space of its disk, so that later places can't count on it.
func (rp *restorePlan) reserveSpace(pl placement) { rp.targets.free[pl.disk] -= pl.neededSpace() }

// locate finds the live path to which a folder, file or volume of a backup would be restored. A Docker volume may have another path now.
// If there is no such path, it reports false, and records why in the plan unless there are no files to restore.
func (rp *restorePlan) locate(saved savedPlace) (pl placement, isLocated bool) {
	part := partWithPlaces(saved.backup, saved.Subtree)
	if saved.Volume == nil && !anonymousVolumeDirectory.MatchString(saved.Path) {
		if m := volumeDirectory.FindStringSubmatch(saved.Path); m != nil { // A source of paths names the directory of a volume.
			saved.Volume = &source.Volume{Name: m[1]}
		}
	}

	pl = placement{savedPlace: saved, target: saved.Path, liveTarget: rp.targets.of(saved)}
	switch {
	case part.Kind == source.Paths && source.IsWithin(saved.Path, "/etc"):
		if saved.HasFiles {
			rp.skip(part, "", "alsbot never puts /etc in place")
		}
		return pl, false
	case saved.Volume == nil:
		return pl, true
	case rp.targets.dockerRoot == "": // Without Docker, only a volume that still has its files can be located.
		if pl.isFree() && saved.HasFiles {
			rp.refuse(part, blocker{"Docker isn't running", model.Advise("Install Docker and Compose there, and start Docker.")})
		}
		return pl, !pl.isFree()
	case saved.IsAnonymous():
		return rp.locateAnonymous(pl)
	default:
		return rp.locateNamedVolume(pl), true
	}
}

// locateNamedVolume points a placement at its volume's directory below Docker's present root. If the volume doesn't exist,
// the placement gets the argument that makes put.sh create it.
func (rp *restorePlan) locateNamedVolume(pl placement) placement {
	volumes := path.Join(rp.targets.dockerRoot, "volumes")
	pl.target = path.Join(volumes, pl.Volume.Name, "_data")
	if live, isListed := rp.targets.at[pl.target]; isListed && !live.isAbsent() {
		pl.liveTarget = live
		return pl
	}

	pl.liveTarget = rp.targets.at[volumes]
	pl.state = "absent"
	pl.prelude = "volume=" + strings.Join([]string{pl.Volume.Name, pl.Volume.Stack, pl.Volume.Key}, ":")
	return pl
}

// locateAnonymous finds the live path to which an anonymous Docker volume would be restored. Such a volume gets a new path with each
// container, so this takes the volume that the container has now at the same mount target. It reports false if the backup has no files
// for the volume, or if the container or its mount is missing. In the second case, the plan records why.
func (rp *restorePlan) locateAnonymous(pl placement) (_ placement, isLocated bool) {
	part := partWithPlaces(pl.backup, pl.Subtree)
	ctr, containerExists := rp.host.facts.containerOf(part.Stack, pl.Service, pl.Container)
	i := slices.IndexFunc(ctr.mounts, func(m containerMount) bool { return m.target == pl.Volume.Target && !m.isBind })
	switch {
	case !pl.HasFiles:
		return pl, false
	case !containerExists && !pl.isFree(): // The stack is down, and its volume is still there.
		return pl, true
	case !containerExists:
		rp.awaitContainer(part, pl.Service, containerExists)
		return pl, false
	case i < 0:
		rp.refuse(part, blocker{"the container no longer has a volume there", rp.adviseUnpacking(pl)})
		return pl, false
	}

	pl.target = ctr.mounts[i].source
	pl.liveTarget = rp.targets.at[pl.target]

	// Docker fills a new volume from the image. Until the container runs, those files are nobody's data.
	neverRan := ctr.status == containerCreated
	isAsNewAsContainer := !ctr.created.IsZero() && pl.volumeCreated >= ctr.created.Unix()
	hasOnlyImageFiles := neverRan && isAsNewAsContainer && !pl.isFree()
	if hasOnlyImageFiles && anonymousVolumeDirectory.MatchString(pl.target) {
		volumeID := volumeDirectory.FindStringSubmatch(pl.target)[1]
		pl.state = "empty"
		pl.prelude = "fresh=" + ctr.name + ":" + volumeID
	}

	return pl, true
}

// blockerOf says why a folder, file or volume can't be restored to its live path, or returns the zero value.
func (rp *restorePlan) blockerOf(pl placement) blocker {
	savedMount, liveMount := backups.Mount{Point: pl.Mount}, backups.Mount{Point: pl.mount}
	switch {
	// The backup read the files from a disk of their own, and the path is on a filesystem above that mount point now.
	case source.IsWithin(pl.target, pl.Mount) && liveMount.Above(savedMount):
		return blocker{"nothing is mounted at " + source.Quoted(pl.Mount), model.Advise("Mount that disk.").And(rp.adviseUnpacking(pl))}
	case pl.isLinked: // Whoever made the link would choose where root writes.
		return blocker{"a folder above it has become a link", rp.adviseUnpacking(pl)}
	case pl.neededSpace() > rp.targets.free[pl.disk]:
		return blocker{"its disk has too little room", makeSpace}
	case archives.HasSnapshot(pl.backup):
		return snapshotBlocker(pl.backup, rp.cluster, rp.expectedData.host, rp.results)
	}

	return blocker{}
}

// adviseUnpacking advises the restore that unpacks a place's backup into a new directory, for a place that can't be put back.
func (rp *restorePlan) adviseUnpacking(pl placement) model.Advice {
	return model.Advise("To get the files in a new directory instead, type %s.", rp.cluster.Command("restore", pl.backup.Run))
}

// addToBatches adds a folder, file or volume to the first batch that has the same backup and disk and can take it, or else to a new batch.
// A batch is unpacked in one pass, and each of its members is then moved to its live path. A path becomes no member of its own if the
// folder around it is in the batch and neither is a volume: it moves with that folder.
func addToBatches(batches []*batch, pl placement) []*batch {
	outer := enclosingPlace(pl.savedPlace)
	canComeAlong := pl.Volume == nil && outer.Volume == nil

	for _, b := range batches {
		if b.backup.Run != pl.backup.Run || b.disk != pl.disk {
			continue
		}

		if canComeAlong && slices.Contains(b.paths, outer.Path) {
			b.paths = append(b.paths, pl.Path)
			return batches
		}
		if len(b.members) < maxListed && !b.hasMemberAround(pl.Path) { // A member around this path is unpacked without it.
			b.members = append(b.members, pl)
			b.paths = append(b.paths, pl.Path)
			return batches
		}
	}

	return append(batches, &batch{backup: pl.backup, disk: pl.disk, members: []placement{pl}, paths: []string{pl.Path}})
}

// enclosingPlace returns the innermost folder or volume that the same backup recorded around a saved path, or the zero value.
func enclosingPlace(saved savedPlace) (innermost source.Subtree) {
	for _, place := range placesOf(saved.backup) {
		isAbove := place.Path != saved.Path && source.IsWithin(saved.Path, place.Path)
		if isAbove && len(place.Path) > len(innermost.Path) {
			innermost = place
		}
	}
	return innermost
}

// put returns the step that moves a batch of unpacked folders, files and volumes from its private directory to their live paths. The script
// also gets the links, file owners and parent folders that the backup recorded. further contains more arguments for put.pl.
func (rp *restorePlan) put(b *batch, id model.StepID, further ...string) model.Step {
	words := []string{b.stage}
	for _, member := range b.members {
		// A prelude is an argument that prepares the destination, for example by creating a Docker volume.
		if member.prelude != "" {
			words = append(words, member.prelude)
		}
		words = append(words, "put="+url.QueryEscape(member.Path)+":"+url.QueryEscape(member.target))
		if member.Link != "" {
			words = append(words, "link="+url.QueryEscape(member.Link)+":"+url.QueryEscape(member.target))
		}
	}

	for _, user := range b.backup.Source.Layout.Users {
		words = append(words, "user="+url.QueryEscape(user.Name)+":"+user.ID)
	}
	if archives.HasSnapshot(b.backup) {
		words = append(words, "owners=numbers")
	}

	for _, parent := range b.backup.Source.Layout.Parents {
		isAboveMember := slices.ContainsFunc(b.members, func(member placement) bool { return source.IsWithin(member.target, parent.Path) })
		if isAboveMember {
			fields := []string{url.QueryEscape(parent.Path), parent.Owner, parent.Mode, url.QueryEscape(parent.Names)}
			words = append(words, "parent="+strings.Join(fields, ","))
		}
	}

	step := rp.host.step(id, missingPutScript, source.Part{}, append(words, further...)...)
	step.Harmless, step.Finishes = false, true
	return step
}

// pathsNotToUnpack returns the recorded paths that lie below the folders which a batch restores (its members), but aren't in that batch.
// For example, the host may still have such a subfolder, or it may belong on another disk.
func pathsNotToUnpack(b *batch) (paths []string) {
	for _, place := range placesOf(b.backup) {
		if place.Lost != nil || slices.Contains(b.paths, place.Path) {
			continue
		}

		containsMember := slices.ContainsFunc(b.members, func(member placement) bool { return source.IsWithin(member.Path, place.Path) })
		if b.hasMemberAround(place.Path) && !containsMember {
			paths = append(paths, place.Path)
		}
	}
	return paths
}

// unpack returns the step that unpacks a batch of folders, files and volumes from one backup, with restic or with tar.
// They go into a private directory on their disk, so no live file changes yet.
func (rp *restorePlan) unpack(b *batch) model.Step {
	label := "unpack " + rp.nameOf(b)
	leftOut := pathsNotToUnpack(b)
	if len(leftOut) > maxListed && !rp.isReplacing { // They are too many to list. So they are unpacked too, but replace nothing.
		leftOut = nil
	}

	if archives.HasSnapshot(b.backup) {
		var paths []string
		for _, member := range b.members {
			paths = append(paths, member.Path)
		}
		return rp.host.unpackPlaces(archives.UnpackID(b.entry, label), b.backup, b.stage, paths, leftOut, rp.stale)
	}

	args := append([]string{b.backup.Path, b.backup.SHA256, b.stage}, rp.tarOptions(b, leftOut)...)
	argv := rp.host.argv(missingUnpackScript, source.Part{}, args...)
	return archives.UnpackStep(b.entry, b.backup, label, rp.expectedData.host, argv)
}

// tarOptions returns the options with which tar unpacks only a batch's folders and files (its members), without the paths in leftOut.
// It also omits the contents of stale data directories, whose databases come from dumps. The names in an archive have no leading slash.
func (rp *restorePlan) tarOptions(b *batch, leftOut []string) (options []string) {
	hasVolume := slices.ContainsFunc(b.members, func(member placement) bool { return member.Volume != nil })
	if hasVolume { // A container knows its users by number.
		options = append(options, "--numeric-owner")
	}

	for _, name := range leftOut {
		options = append(options, "--exclude="+name[1:])
	}
	for _, directory := range rp.stale {
		options = append(options, "--wildcards", "--exclude="+source.Literal(directory[1:])+"/*", "--no-wildcards")
	}
	for _, member := range b.members {
		options = append(options, "--add-file="+member.Path[1:])
	}
	return options
}

// placesToShow returns the few folders, files and volumes by which messages name a batch of restored paths. Those are the outermost ones
// with files, and the folder of its Compose stack. If there are none, it returns all that the batch moves into place (its members).
func (rp *restorePlan) placesToShow(b *batch) (shown []source.Subtree) {
	var members []source.Subtree
	for _, member := range b.members {
		members = append(members, member.Subtree)
	}

	for _, place := range placesOf(b.backup) {
		isWithinShown := slices.ContainsFunc(shown, func(outer source.Subtree) bool { return source.IsWithin(place.Path, outer.Path) })
		if isWithinShown || !slices.Contains(b.paths, place.Path) {
			continue
		}

		isMember := slices.ContainsFunc(members, func(member source.Subtree) bool { return member.Path == place.Path })
		isStackFolder := isMember && place.Path == rp.projects[b.backup.Source.Stack].Folder
		if place.HasFiles || isStackFolder {
			shown = append(shown, place)
		}
	}

	if len(shown) == 0 {
		return members
	}
	return shown
}
