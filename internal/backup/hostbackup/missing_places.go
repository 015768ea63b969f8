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

// liveTargets is what missing/look.sh has found at the live places.
type liveTargets struct {
	at map[string]liveTarget
	// free has the bytes that alsbot may write on each disk.
	free map[string]int64
	// dockerRoot is "" unless Docker runs. isStandalone is true if the host has only the program docker-compose.
	dockerRoot   string
	isStandalone bool
	// stopped has the containers that an earlier --replace has left stopped.
	stopped []string
}

// liveTarget is one live place. spots.pl describes its fields.
type liveTarget struct {
	state, mount, disk string
	isLinked           bool
	made               int64
	others             int64
	// hasOldData is true if the run that is undone has set data of the place aside.
	hasOldData bool
	// size is nil for the very folder that a backup has.
	size *targetSize
}

type targetSize struct {
	files, bytes int64
	inode        string
	created      time.Time // created is zero if the filesystem doesn't tell.
}

func (s liveTarget) isAbsent() bool { return s.state == "absent" }
func (s liveTarget) isFree() bool {
	return s.isAbsent() || s.state == "empty" || s.state == "unfinished"
}

func readLiveTargets(output []byte) liveTargets {
	all := liveTargets{at: map[string]liveTarget{}, free: map[string]int64{}}
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := decodedWords(value); key {
		case "spot":
			all.at[words[0]] = liveTarget{state: words[1], mount: words[2], disk: words[3], isLinked: words[4] == "1", made: prose.ParseBytes(words[5])}
		case "size":
			one := all.at[words[0]]
			_, birth, _ := strings.Cut(words[3], "-")
			one.size = &targetSize{prose.ParseBytes(words[1]), prose.ParseBytes(words[2]), words[3], timeOf(birth)}
			all.at[words[0]] = one
		case "others":
			one := all.at[words[0]]
			one.others = prose.ParseBytes(words[1])
			all.at[words[0]] = one
		case "begun":
			one := all.at[words[0]]
			one.hasOldData = true
			all.at[words[0]] = one
		case "stopped":
			all.stopped = append(all.stopped, words[0])
		case "free":
			all.free[fromHex(words[0])] = prose.ParseBytes(words[1])
		case "dockerroot":
			all.dockerRoot = words[0]
		case "standalone":
			all.isStandalone = true
		}
	}

	return all
}

// of returns the live place at the path of a saved one. A child that its root doesn't list is absent, and would be on that root's disk.
func (all liveTargets) of(p savedPlace) liveTarget {
	one, isListed := all.at[p.Path]
	if isListed || p.root() == "" {
		return one
	}

	root := all.at[p.root()]
	if root.state == string(placeShare) {
		return root
	}
	return liveTarget{state: "absent", mount: root.mount, disk: root.disk, isLinked: root.isLinked}
}

// gap is a place of a backup with its live place.
type gap struct {
	savedPlace
	target string
	liveTarget
	// prelude is the argument of put.sh that readies a volume or a root, or "".
	prelude string
}

// isMadeAnew reports whether somebody has created the live place after its backup, and it lacks most of that backup's files.
// Of single files, only those that a container mounts count, because an editor saves any other one as a new file.
func (g gap) isMadeAnew() bool {
	if g.isFree() || g.size == nil || g.IsFile && g.Container == "" {
		return false
	}

	isAnother := g.size.inode != g.Inode
	if g.Inode == "" {
		isAnother = isAfter(g.size.created, g.backup.Taken())
	}
	return isAnother && g.IsMostlyMissingIn(g.size.files, g.size.bytes)
}

// hasTooFewFiles is the obstacle of such a place.
func (rp *restorePlan) hasTooFewFiles(g gap) blocker {
	saved := prose.Size(g.Bytes)
	if g.Files > 0 {
		saved = prose.Count(int(g.Files), "file") + " with " + saved
	}
	return blocker{"it was created after its backup, and has " + prose.Count(int(g.size.files), "file") + " with " + prose.Size(g.size.bytes) +
		" where the backup has " + saved,
		model.Advise("To replace only that, type %s.", replaceCommand(rp.cluster, g.backup.Run, g.Path)).And(rp.offerWholeStack(g.backup.Source.Stack))}
}

// offerWholeStack names the command that replaces all data of a stack. It is empty for "".
func (rp *restorePlan) offerWholeStack(stack string) model.Advice {
	if _, isSaved := rp.projects[stack]; !isSaved {
		return model.Advice{}
	}
	return model.Advise("To replace all data of the stack, type %s.",
		rp.cluster.Command("restore", model.Latest, "--of", model.Quote(source.StackName(stack)), "--node", rp.expectedData.host, "--"+flagReplace))
}

// batch has the places that one pass over an archive unpacks. Those below another one of the batch come with it, and are no members.
type batch struct {
	backup  backups.Archive
	disk    string
	members []gap
	keys    []string
	// entry is the batch's index among the plan's series, and stage the private directory into which it is unpacked.
	entry int
	stage string
}

// about returns the part that names some places of a backup in a plan.
func about(a backups.Archive, places ...source.Subtree) source.Part {
	part := a.Source.Lasting()
	part.Layout.Places = places
	return part
}

// planPlaces returns the steps that put back the places which are absent or empty, and their clean-up.
func (rp *restorePlan) planPlaces() (steps, clean []model.Step) {
	gaps := rp.findGaps()
	for _, g := range gaps {
		if g.isFallback {
			rp.warnOfFallback(g.backup)
		}
	}

	batches := rp.batchesOf(gaps)
	for _, b := range batches {
		put := rp.put(b, stepOfEntry(b.entry, "put "+rp.nameOf(b)+" in place"), rp.presentInside(b)...)
		steps = append(steps, rp.unpack(b), put.Tolerated())
	}
	return steps, rp.cleanDisks(batches)
}

// maxListed is how many places one command lists. A command line has a limit.
const maxListed = 100

// presentInside returns the arguments that tell put.pl of the places below a batch's members which have files. If those are too many,
// the members get only the children that they lack.
func (rp *restorePlan) presentInside(b *batch) []string {
	var members, present []string
	for _, m := range b.members {
		members = append(members, m.target)
	}
	for _, name := range slices.Sorted(maps.Keys(rp.targets.at)) {
		if around := nearest(members, name); around != "" && around != name && !rp.targets.at[name].isFree() {
			present = append(present, name)
		}
	}

	if len(present) > maxListed {
		return keyed("fill", members)
	}
	return keyed("spot", present)
}

// batchesOf divides some gaps, which are sorted by their paths, and adds an entry for each batch to the plan's series.
func (rp *restorePlan) batchesOf(gaps []gap) (batches []*batch) {
	for _, g := range gaps {
		batches = rp.place(g, batches)
	}

	for _, b := range batches {
		b.entry = rp.add(about(b.backup, rp.shown(b)...), b.backup)
		b.stage = path.Join(b.disk, ".alsbot-"+rp.host.tag()+"-"+rp.cluster.Run+"-"+strconv.Itoa(b.entry))
	}
	return batches
}

func (rp *restorePlan) nameOf(b *batch) string { return nameOfEntry(rp.plan.Series[b.entry]) }

// cleanDisks returns the step that removes what is left of the unpacked files, if there are any.
func (rp *restorePlan) cleanDisks(batches []*batch) []model.Step {
	var disks []string
	for _, b := range batches {
		disks = append(disks, b.disk)
	}
	if len(disks) == 0 {
		return nil
	}
	return []model.Step{rp.host.step(stepSweep.For("disks", ""), missingCleanScript, source.Part{}, prose.Unique(disks)...).AsCleanup().Tolerated()}
}

// warnOfFallback says that an older backup takes the place of a forgotten snapshot.
func (rp *restorePlan) warnOfFallback(older backups.Archive) {
	text := "The newest backup of " + older.File + " is no longer in its repository, so that of " + rp.cluster.FormatTime(older.Taken()) +
		" takes its place"
	warnOnce(&rp.plan, text, model.Advice{}, older.Run, "fallback")
}

// findGaps returns the places to put back, and notes why the others stay. A place without files comes back only for its owner and
// mode: if it is absent, and something else of its series comes back.
func (rp *restorePlan) findGaps() (gaps []gap) {
	present := map[string][]source.Subtree{}
	var series []backups.Archive
	comesBack := map[string]bool{}
	for _, p := range rp.places {
		g, isKnown := rp.locate(p)
		if !isKnown {
			continue
		}
		if g.state == "files" && g.others < g.Others { // A child is gone that the record can't name.
			g.state, g.prelude = "unfinished", keyed("fill", []string{g.Path})[0]
		}

		why := rp.blockerOf(g)
		switch {
		case g.isMadeAnew():
			rp.refuse(about(p.backup, p.Subtree), rp.hasTooFewFiles(g))
		case !g.isFree() && p.IsFile && p.backup.Source.Kind == source.Compose: // These would crowd out the folders and volumes.
		case !g.isFree() && p.HasFiles:
			if present[p.backup.File] == nil {
				series = append(series, p.backup)
			}
			present[p.backup.File] = append(present[p.backup.File], p.Subtree)
		case !p.HasFiles && (!g.isAbsent() || why.isSet()):
		case why.isSet():
			rp.refuse(about(p.backup, p.Subtree), why)
		default:
			rp.targets.free[g.disk] -= min(p.Bytes, unpackedSize(p.backup))
			comesBack[p.backup.File] = comesBack[p.backup.File] || p.HasFiles
			gaps = append(gaps, g)
		}
	}
	for _, a := range series {
		rp.skipPresent(about(a, present[a.File]...))
	}
	return slices.DeleteFunc(gaps, func(g gap) bool { return !comesBack[g.backup.File] })
}

// locate finds the live place of a saved one. If there is none, it notes why.
func (rp *restorePlan) locate(p savedPlace) (g gap, isKnown bool) {
	part := about(p.backup, p.Subtree)
	if m := volumeDirectory.FindStringSubmatch(p.Path); m != nil && p.Volume == nil && !ofAnonymousVolume.MatchString(p.Path) {
		p.Volume = &source.Volume{Name: m[1]} // A source of paths names the volume's directory.
	}

	g = gap{savedPlace: p, target: p.Path, liveTarget: rp.targets.of(p)}
	switch {
	case part.Kind == source.Paths && source.IsWithin(p.Path, "/etc"):
		if p.HasFiles {
			rp.skip(part, "", "alsbot never puts /etc in place")
		}
		return g, false
	case p.Volume == nil:
		return g, true
	case rp.targets.dockerRoot == "":
		if g.isFree() && p.HasFiles {
			rp.refuse(part, blocker{"Docker isn't running", model.Advise("Install Docker and Compose there, and start Docker.")})
		}
		return g, !g.isFree()
	case !p.IsAnonymous():
		volumes := path.Join(rp.targets.dockerRoot, "volumes")
		g.target = path.Join(volumes, p.Volume.Name, "_data")
		if g.liveTarget, isKnown = rp.targets.at[g.target]; !isKnown || g.isAbsent() {
			g.liveTarget = rp.targets.at[volumes]
			g.state, g.prelude = "absent", "volume="+strings.Join([]string{p.Volume.Name, p.Volume.Stack, p.Volume.Key}, ":")
		}
		return g, true
	}

	return rp.locateAnonymous(g)
}

// locateAnonymous finds the volume that a container has now in the place of a saved one.
func (rp *restorePlan) locateAnonymous(g gap) (_ gap, isKnown bool) {
	part := about(g.backup, g.Subtree)
	c, exists := rp.host.facts.containerOf(part.Stack, g.Service, g.Container)
	i := slices.IndexFunc(c.mounts, func(m containerMount) bool { return m.target == g.Volume.Target && !m.isBind })
	switch {
	case !g.HasFiles:
		return g, false
	case !exists && !g.isFree(): // The stack is down, and its volume is still there.
		return g, true
	case !exists:
		rp.await(part, g.Service, false)
		return g, false
	case i < 0:
		rp.refuse(part, blocker{"the container no longer has a volume there", rp.unpackElsewhere(g)})
		return g, false
	}

	g.target = c.mounts[i].source
	g.liveTarget = rp.targets.at[g.target]
	// Docker fills a new volume from the image. Until the container runs, that is nobody's data.
	if id := volumeDirectory.FindStringSubmatch(g.target); c.status == containerCreated && g.made >= c.created.Unix() && !c.created.IsZero() &&
		!g.isFree() && ofAnonymousVolume.MatchString(g.target) {
		g.state, g.prelude = "empty", "fresh="+c.name+":"+id[1]
	}

	return g, true
}

// blockerOf says why a place can't be put back.
func (rp *restorePlan) blockerOf(g gap) blocker {
	wasOn, isOn := backups.Mount{Point: g.Mount}, backups.Mount{Point: g.mount}
	switch {
	case source.IsWithin(g.target, g.Mount) && isOn.Above(wasOn):
		return blocker{"nothing is mounted at " + source.Quoted(g.Mount), model.Advise("Mount that disk.").And(rp.unpackElsewhere(g))}
	case g.isLinked: // Whoever has made the link would choose where root writes.
		return blocker{"a folder above it has become a link", rp.unpackElsewhere(g)}
	case min(g.Bytes, unpackedSize(g.backup)) > rp.targets.free[g.disk]:
		return blocker{"its disk has too little room", makeSpace}
	case archives.HasSnapshot(g.backup):
		return lacks(g.backup, rp.cluster, rp.expectedData.host, rp.results)
	}

	return blocker{}
}

func (rp *restorePlan) unpackElsewhere(g gap) model.Advice {
	return model.Advise("To get the files in a new directory instead, type %s.", rp.cluster.Command("restore", g.backup.Run))
}

// place adds a gap to the batch of the place around it, or else to a batch of its archive and its disk that doesn't leave it out.
func (rp *restorePlan) place(g gap, batches []*batch) []*batch {
	var around source.Subtree
	for _, p := range placesOf(g.backup) {
		if p.Path != g.Path && source.IsWithin(g.Path, p.Path) && len(p.Path) > len(around.Path) {
			around = p
		}
	}

	for _, b := range batches {
		switch {
		case b.backup.Run != g.backup.Run || b.disk != g.disk:
		case g.Volume == nil && around.Volume == nil && slices.Contains(b.keys, around.Path):
			b.keys = append(b.keys, g.Path)
			return batches
		case len(b.members) < maxListed && !slices.ContainsFunc(b.members, func(m gap) bool { return source.IsWithin(g.Path, m.Path) }):
			b.members, b.keys = append(b.members, g), append(b.keys, g.Path)
			return batches
		}
	}

	return append(batches, &batch{backup: g.backup, disk: g.disk, members: []gap{g}, keys: []string{g.Path}})
}

// put returns the step that moves a batch to its live places. further has more arguments of put.pl.
func (rp *restorePlan) put(b *batch, id model.StepID, further ...string) model.Step {
	words := []string{b.stage}
	for _, m := range b.members {
		if m.prelude != "" {
			words = append(words, m.prelude)
		}
		words = append(words, "put="+url.QueryEscape(m.Path)+":"+url.QueryEscape(m.target))
		if m.Link != "" {
			words = append(words, "link="+url.QueryEscape(m.Link)+":"+url.QueryEscape(m.target))
		}
	}

	for _, user := range b.backup.Source.Layout.Users {
		words = append(words, "user="+url.QueryEscape(user.Name)+":"+user.ID)
	}
	if archives.HasSnapshot(b.backup) {
		words = append(words, "owners=numbers")
	}

	for _, parent := range b.backup.Source.Layout.Parents {
		if slices.ContainsFunc(b.members, func(m gap) bool { return source.IsWithin(m.target, parent.Path) }) {
			words = append(words, "parent="+strings.Join([]string{url.QueryEscape(parent.Path), parent.Owner, parent.Mode,
				url.QueryEscape(parent.Names)}, ","))
		}
	}

	step := rp.host.step(id, missingPutScript, source.Part{}, append(words, further...)...)
	step.Harmless, step.Finishes = false, true
	return step
}

// leftOutOf returns the places below the members of a batch that don't come with them.
func leftOutOf(b *batch) (paths []string) {
	for _, p := range placesOf(b.backup) {
		isAround := slices.ContainsFunc(b.members, func(m gap) bool { return source.IsWithin(m.Path, p.Path) })
		isInside := slices.ContainsFunc(b.members, func(m gap) bool { return source.IsWithin(p.Path, m.Path) })
		if isInside && !isAround && !slices.Contains(b.keys, p.Path) && p.Lost == nil {
			paths = append(paths, p.Path)
		}
	}
	return paths
}

// unpack returns the step that unpacks the members of a batch into its private directory.
func (rp *restorePlan) unpack(b *batch) model.Step {
	label := "unpack " + rp.nameOf(b)
	without := leftOutOf(b)
	if len(without) > maxListed && !rp.isReplacing { // What is present stays in the private directory.
		without = nil
	}

	var paths, options, members []string
	for _, m := range b.members {
		paths, members = append(paths, m.Path), append(members, "--add-file="+m.Path[1:])
		if m.Volume != nil { // A container knows its users by number.
			options = []string{"--numeric-owner"}
		}
	}
	if archives.HasSnapshot(b.backup) {
		return rp.host.unpackPlaces(archives.UnpackID(b.entry, label), b.backup, b.stage, paths, without, rp.stale)
	}
	for _, name := range without {
		options = append(options, "--exclude="+name[1:])
	}
	for _, directory := range rp.stale {
		options = append(options, "--wildcards", "--exclude="+source.Literal(directory[1:])+"/*", "--no-wildcards")
	}
	argv := rp.host.argv(missingUnpackScript, source.Part{}, slices.Concat([]string{b.backup.Path, b.backup.SHA256, b.stage}, options, members)...)
	return archives.UnpackStep(b.entry, b.backup, label, rp.expectedData.host, argv)
}

// shown returns the places by which people know a batch. A root stands for its children, and a volume without files for nothing.
func (rp *restorePlan) shown(b *batch) (places []source.Subtree) {
	var members []source.Subtree
	for _, m := range b.members {
		members = append(members, m.Subtree)
	}

	for _, p := range placesOf(b.backup) {
		isInner := slices.ContainsFunc(places, func(had source.Subtree) bool { return source.IsWithin(p.Path, had.Path) })
		isMember := slices.ContainsFunc(members, func(m source.Subtree) bool { return m.Path == p.Path })
		isFolder := isMember && p.Path == rp.projects[b.backup.Source.Stack].Folder
		if slices.Contains(b.keys, p.Path) && !isInner && (p.HasFiles || isFolder) {
			places = append(places, p)
		}
	}
	if len(places) == 0 {
		return members
	}
	return places
}
