package hostbackup

import (
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"alsbot/backups"
	"alsbot/internal/machine/source"
	"alsbot/internal/model"
	"alsbot/internal/planning/archives"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file plans the files of `restore --missing`. They are unpacked on the disk of their place, and renamed when they are whole.

// spots is what missing/look.sh has found at the live places.
type spots struct {
	at map[string]spot
	// free has the bytes that alsbot may write on each disk.
	free map[string]int64
	// dockerRoot is "" unless Docker runs. isStandalone is true if the host has only the program docker-compose.
	dockerRoot   string
	isStandalone bool
}

// spot is one live place. spots.pl describes its fields.
type spot struct {
	state, mount, disk string
	isLinked           bool
	made               int64
}

func (s spot) isAbsent() bool { return s.state == "absent" }
func (s spot) isFree() bool   { return s.isAbsent() || s.state == "empty" || s.state == "unfinished" }

func readSpots(output []byte) spots {
	all := spots{at: map[string]spot{}, free: map[string]int64{}}
	for _, line := range printed.Lines(output) {
		key, value, _ := strings.Cut(line, "=")
		switch words := decodedWords(value); key {
		case "spot":
			all.at[words[0]] = spot{words[1], words[2], words[3], words[4] == "1", prose.ParseBytes(words[5])}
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

// gap is a place of a backup with its live place.
type gap struct {
	savedPlace
	target string
	spot
	// prelude is the argument of put.sh that readies a volume, or "".
	prelude string
}

// batch has the places that one pass over an archive unpacks. Those below another one of the batch come with it, and are no members.
type batch struct {
	backup  backups.Archive
	disk    string
	members []gap
	keys    []string
}

// about returns the part that names some places of a backup in a plan.
func about(a backups.Archive, places ...source.Place) source.Part {
	part := a.Source.Lasting()
	part.Layout.Places = places
	return part
}

// planPlaces returns the steps that put back the places which are absent or empty, and their clean-up.
func (f *refill) planPlaces() (steps, clean []model.Step) {
	gaps := f.findGaps()
	var batches []*batch
	for _, g := range gaps {
		batches = f.place(g, batches)
		if g.isFallback {
			f.warnOfFallback(g.backup)
		}
	}
	var disks []string
	for _, b := range batches {
		steps = append(steps, f.stepsOf(b)...)
		disks = prose.Unique(append(disks, b.disk))
	}
	if len(disks) > 0 {
		id := stepSweep.For("disks", "")
		clean = append(clean, f.host.step(id, missingCleanScript, source.Part{}, disks...).AsCleanup().Tolerated())
	}
	return steps, clean
}

// warnOfFallback says that an older backup takes the place of a forgotten snapshot.
func (f *refill) warnOfFallback(older backups.Archive) {
	text := "The newest backup of " + older.File + " is no longer in its repository, so that of " + f.cluster.FormatTime(older.Taken()) +
		" takes its place"
	warnOnce(&f.plan, text, model.Advice{}, older.Run, "fallback")
}

// findGaps returns the places to put back, and notes why the others stay. A place without files comes back only for its owner and
// mode: if it is absent, and something else of its series comes back.
func (f *refill) findGaps() (gaps []gap) {
	present := map[string][]source.Place{}
	var series []backups.Archive
	comesBack := map[string]bool{}
	for _, p := range f.places {
		g, isKnown := f.locate(p)
		if !isKnown {
			continue
		}
		why := f.obstacleOf(g)
		switch {
		case !g.isFree() && p.IsFile && p.backup.Source.Kind == source.Compose: // These would crowd out the folders and volumes.
		case !g.isFree() && p.HasFiles:
			if present[p.backup.File] == nil {
				series = append(series, p.backup)
			}
			present[p.backup.File] = append(present[p.backup.File], p.Place)
		case !p.HasFiles && (!g.isAbsent() || why.isSet()):
		case why.isSet():
			f.refuse(about(p.backup, p.Place), why)
		default:
			f.spots.free[g.disk] -= min(p.Bytes, unpackedSize(p.backup))
			comesBack[p.backup.File] = comesBack[p.backup.File] || p.HasFiles
			gaps = append(gaps, g)
		}
	}
	for _, a := range series {
		f.skip(about(a, present[a.File]...), hasData)
	}
	return slices.DeleteFunc(gaps, func(g gap) bool { return !comesBack[g.backup.File] })
}

// locate finds the live place of a saved one. If there is none, it notes why.
func (f *refill) locate(p savedPlace) (g gap, isKnown bool) {
	part := about(p.backup, p.Place)
	if m := ofVolume.FindStringSubmatch(p.Path); m != nil && p.Volume == nil && !ofAnonymousVolume.MatchString(p.Path) {
		p.Volume = &source.Volume{Name: m[1]} // A source of paths names the volume's directory.
	}
	g = gap{savedPlace: p, target: p.Path, spot: f.spots.at[p.Path]}
	switch {
	case part.Kind == source.Paths && source.IsWithin(p.Path, "/etc"):
		if p.HasFiles {
			f.skip(part, "alsbot never puts /etc in place")
		}
		return g, false
	case p.Volume == nil:
		return g, true
	case f.spots.dockerRoot == "":
		if g.isFree() && p.HasFiles {
			f.refuse(part, obstacle{"Docker isn't running", model.Advise("Install Docker and Compose there, and start Docker.")})
		}
		return g, !g.isFree()
	case !p.IsAnonymous():
		volumes := path.Join(f.spots.dockerRoot, "volumes")
		g.target = path.Join(volumes, p.Volume.Name, "_data")
		if g.spot, isKnown = f.spots.at[g.target]; !isKnown || g.isAbsent() {
			g.spot = f.spots.at[volumes]
			g.state, g.prelude = "absent", "volume="+strings.Join([]string{p.Volume.Name, p.Volume.Stack, p.Volume.Key}, ":")
		}
		return g, true
	}
	return f.locateAnonymous(g)
}

// locateAnonymous finds the volume that a container has now in the place of a saved one.
func (f *refill) locateAnonymous(g gap) (_ gap, isKnown bool) {
	part := about(g.backup, g.Place)
	c, exists := f.host.facts.containerOf(part.Stack, g.Service, g.Container)
	i := slices.IndexFunc(c.mounts, func(m containerMount) bool { return m.target == g.Volume.Target && !m.isBind })
	switch {
	case !g.HasFiles:
		return g, false
	case !exists && !g.isFree(): // The stack is down, and its volume is still there.
		return g, true
	case !exists:
		f.await(part, g.Service, false)
		return g, false
	case i < 0:
		f.refuse(part, obstacle{"the container no longer has a volume there", f.unpackElsewhere(g)})
		return g, false
	}
	g.target = c.mounts[i].source
	g.spot = f.spots.at[g.target]
	// Docker fills a new volume from the image. Until the container runs, that is nobody's data.
	if id := ofVolume.FindStringSubmatch(g.target); c.status == containerCreated && g.made >= c.created.Unix() && !c.created.IsZero() &&
		!g.isFree() && ofAnonymousVolume.MatchString(g.target) {
		g.state, g.prelude = "empty", "fresh="+c.name+":"+id[1]
	}
	return g, true
}

// obstacleOf says why a place can't be put back.
func (f *refill) obstacleOf(g gap) obstacle {
	wasOn, isOn := backups.Mount{Point: g.Mount}, backups.Mount{Point: g.mount}
	switch {
	case source.IsWithin(g.target, g.Mount) && isOn.Above(wasOn):
		return obstacle{"nothing is mounted at " + source.Quoted(g.Mount), model.Advise("Mount that disk.").And(f.unpackElsewhere(g))}
	case g.isLinked: // Whoever has made the link would choose where root writes.
		return obstacle{"a folder above it has become a link", f.unpackElsewhere(g)}
	case min(g.Bytes, unpackedSize(g.backup)) > f.spots.free[g.disk]:
		return obstacle{"its disk has too little room", makeRoom}
	case archives.HasSnapshot(g.backup):
		return lacks(g.backup, f.cluster, f.wanted.host, f.results)
	}
	return obstacle{}
}

func (f *refill) unpackElsewhere(g gap) model.Advice {
	return model.Advise("To get the files in a new directory instead, type %s.", f.cluster.Command("restore", g.backup.Run))
}

// place adds a gap to the batch of the place around it, or else to a batch of its archive and its disk that doesn't leave it out.
func (f *refill) place(g gap, batches []*batch) []*batch {
	var around source.Place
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
		case !slices.ContainsFunc(b.members, func(m gap) bool { return source.IsWithin(g.Path, m.Path) }):
			b.members, b.keys = append(b.members, g), append(b.keys, g.Path)
			return batches
		}
	}
	return append(batches, &batch{backup: g.backup, disk: g.disk, members: []gap{g}, keys: []string{g.Path}})
}

// stepsOf returns the step that unpacks a batch, and the one that puts it in place.
func (f *refill) stepsOf(b *batch) []model.Step {
	var places []source.Place
	var words, without []string
	for _, m := range b.members {
		places = append(places, m.Place)
		words = append(words, m.prelude, "put="+url.QueryEscape(m.Path)+":"+url.QueryEscape(m.target))
	}
	for _, p := range placesOf(b.backup) {
		isAround := slices.ContainsFunc(b.members, func(m gap) bool { return source.IsWithin(m.Path, p.Path) })
		isInside := slices.ContainsFunc(b.members, func(m gap) bool { return source.IsWithin(p.Path, m.Path) })
		if isInside && !isAround && !slices.Contains(b.keys, p.Path) && p.Lost == nil {
			without = append(without, p.Path)
		}
	}
	entry := f.add(about(b.backup, f.shown(b, places)...), b.backup)
	stage := path.Join(b.disk, ".alsbot-"+f.host.tag()+"-"+f.cluster.Run+"-"+strconv.Itoa(entry))
	name := nameOfGap(f.plan.Series[entry])
	words = append(slices.DeleteFunc(words, func(word string) bool { return word == "" }), keyed("spot", f.paths())...)
	put := f.host.step(stepOfGap(entry, "put "+name+" in place"), missingPutScript, source.Part{}, append([]string{stage}, words...)...)
	put.Harmless, put.Finishes = false, true
	return []model.Step{f.unpack(b, entry, stage, without), put.Tolerated()}
}

// unpack returns the step that unpacks the members of a batch into a private directory, without some paths below them.
func (f *refill) unpack(b *batch, entry int, stage string, without []string) model.Step {
	label := "unpack " + nameOfGap(f.plan.Series[entry])
	var paths, options, members []string
	for _, m := range b.members {
		paths, members = append(paths, m.Path), append(members, "--add-file="+m.Path[1:])
		if m.Volume != nil { // A container knows its users by number.
			options = []string{"--numeric-owner"}
		}
	}
	if archives.HasSnapshot(b.backup) {
		return f.host.unpackPlaces(archives.UnpackID(entry, label), b.backup, stage, paths, without, f.stale)
	}
	for _, name := range without {
		options = append(options, "--exclude="+name[1:])
	}
	for _, directory := range f.stale {
		options = append(options, "--wildcards", "--exclude="+source.Literal(directory[1:])+"/*", "--no-wildcards")
	}
	argv := f.host.argv(missingUnpackScript, source.Part{}, slices.Concat([]string{b.backup.Path, b.backup.SHA256, stage}, options, members)...)
	return archives.UnpackStep(entry, b.backup, label, f.wanted.host, argv)
}

// shown returns the places by which people know a batch. A root stands for its children, and a volume without files for nothing.
func (f *refill) shown(b *batch, members []source.Place) (places []source.Place) {
	for _, p := range placesOf(b.backup) {
		isInner := slices.ContainsFunc(places, func(had source.Place) bool { return source.IsWithin(p.Path, had.Path) })
		isMember := slices.ContainsFunc(members, func(m source.Place) bool { return m.Path == p.Path })
		isFolder := isMember && p.Path == f.projects[b.backup.Source.Stack].Folder
		if slices.Contains(b.keys, p.Path) && !isInner && (p.HasFiles || isFolder) {
			places = append(places, p)
		}
	}
	if len(places) == 0 {
		return members
	}
	return places
}
