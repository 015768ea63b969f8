package hostbackup

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"

	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file says which stacks of Docker Compose a host has, and which places belong to each. Both the backup and the survey use it.

// stack is one project of Compose.
type stack struct {
	name       string
	project    source.Project
	containers []container
	// places contains the stack's folder, files, mounts and volumes, also those that don't exist at the moment.
	places []source.Subtree
	// leftOut names what the stack uses, and its archive doesn't contain.
	leftOut source.Notes
	// isManaged is true if the last backup contained no Compose file, as with a stack of Portainer.
	isManaged bool
}

// sharedDirectory matches the directories that contain the data of many applications, so that no stack takes them whole.
var sharedDirectory = regexp.MustCompile(`^/(etc|opt|srv|mnt|media|root|home(/[^/]+)?|var/(www|backups)|usr/local)$`)

// stacks returns the host's Compose stacks, sorted by name. layouts contains the folders and volumes that each stack's last backup
// recorded. For a stack that is down, that may be the only record of it.
func (f *facts) stacks(layouts map[string]source.Layout) (stacks []*stack) {
	names := slices.Collect(maps.Keys(layouts))
	for _, c := range f.containers {
		names = append(names, c.stack)
	}
	for _, v := range f.volumes {
		names = append(names, v.Stack)
	}

	for _, name := range sortedUnique(names) {
		if name != "" {
			stacks = append(stacks, f.stackOf(name, layouts[name]))
		}
	}
	return stacks
}

// stackOf describes one Compose stack for a backup: its containers, how it is started, and the folder, files, mounts and volumes to save.
// last is what its last backup recorded, or the zero value. That record fills in what Docker forgets when containers are removed.
func (f *facts) stackOf(name string, last source.Layout) *stack {
	s := &stack{name: name, project: last.Project, containers: f.containersOf(name)}
	slices.SortFunc(s.containers, func(a, b container) int { return cmp.Compare(a.name, b.name) })

	isFolderOrComposeFile := func(p source.Subtree) bool { return p.Container == "" && p.Volume == nil }
	// If no backup has a folder or a Compose file of the stack, a manager such as Portainer may keep them.
	s.isManaged = !slices.ContainsFunc(last.Places, isFolderOrComposeFile)
	if len(s.containers) > 0 {
		s.project = f.projectOf(s)
		s.project.Start = startOf(s.containers, last.Project.Start)
	}
	s.project.IsDown = len(s.containers) == 0

	f.addFolder(s, last)
	for _, c := range s.containers {
		mounts := slices.SortedFunc(slices.Values(c.mounts), func(a, b containerMount) int { return cmp.Compare(a.target, b.target) })
		for _, m := range mounts {
			f.addMount(s, source.Subtree{Path: m.source, Container: c.name, Service: c.service}, m.target)
		}
	}
	for _, v := range f.volumes {
		if v.Stack == name {
			f.addMount(s, source.Subtree{Path: v.directory}, "")
		}
	}
	f.addMountsOfRemoved(s, last)

	return s
}

// addMountsOfRemoved keeps a Compose stack's backup saving the mounts and volumes of removed containers, which Docker forgets. It takes
// them from last, the record of the last backup. While the stack has other containers, it adds only those that still exist, or are known as
// lost.
func (f *facts) addMountsOfRemoved(s *stack, last source.Layout) {
	for _, old := range last.Places {
		isMount := old.Container != "" || old.Volume != nil
		_, containerExists := f.containerOf(s.name, old.Service, old.Container)
		if !isMount || containerExists {
			continue
		}

		if s.project.IsDown || old.Lost != nil || f.exists(old.Path) {
			s.add(source.Subtree{Path: old.Path, Link: old.Link, Container: old.Container, Service: old.Service, Volume: old.Volume})
		}
	}
}

// builtInNetworks are the networks that Docker always has.
var builtInNetworks = []string{"bridge", "host", "none"}

// projectOf returns what Compose needs to create a stack's containers again: its folder, its files, and the outside networks that it uses.
// The stack must have a container. The labels of the newest one name the present folder.
func (f *facts) projectOf(s *stack) source.Project {
	project := f.projects[s.name]
	newest := slices.MaxFunc(s.containers, func(a, b container) int { return a.created.Compare(b.created) })
	project.Folder = newest.folder

	for _, c := range s.containers {
		for _, network := range c.networks {
			owner, isKnown := f.networks[network]
			if !isKnown || owner == s.name || slices.Contains(builtInNetworks, network) {
				continue
			}

			// No stack created the network, so a restore may have to. Otherwise the owning stack has to start first.
			if owner == "" {
				project.Networks = prose.Unique(append(project.Networks, network))
			} else {
				project.After = prose.Unique(append(project.After, owner))
			}
		}
	}

	return project
}

// addFolder adds a Compose stack's own folder, and the files that Compose reads, to what its backup saves. A folder that others use too,
// such as /opt, is only noted as left out, and so is a Compose file that the host lacks. last is what the stack's last backup recorded.
func (f *facts) addFolder(s *stack, last source.Layout) {
	if folder := s.project.Folder; path.IsAbs(folder) {
		if isSystemOrShared(f.Real(folder)) || sharedDirectory.MatchString(folder) {
			s.leftOut.Add(source.NoFolder, folder)
		} else {
			f.addPlace(s, source.Subtree{Path: folder})
		}
	}
	for _, file := range s.project.AllFiles() {
		f.addPlace(s, source.Subtree{Path: file})
	}

	for _, file := range f.absentFiles(s.project) {
		wasSaved := slices.ContainsFunc(last.Places, func(p source.Subtree) bool { return p.Path == file || p.Link == file })
		if !wasSaved { // Otherwise the file is lost, which is a problem by itself.
			s.leftOut.Add(source.NoProject, file)
		}
	}
}

// isSystemOrShared reports whether a path belongs to the host's system, or is a directory of many applications.
func isSystemOrShared(name string) bool {
	return systemPath.MatchString(name) || sharedDirectory.MatchString(name)
}

// absentFiles returns the files that a stack's command names, and that the host doesn't have. The folder's .env is optional.
func (f *facts) absentFiles(p source.Project) (absent []string) {
	for _, file := range slices.Concat(p.Files, p.EnvFiles) {
		mayExist := f.exists(file) || f.places[file] == placeShare
		isOptional := file == path.Join(p.Folder, ".env")
		if !mayExist && !isOptional {
			absent = append(absent, file)
		}
	}
	return absent
}

// startOf returns a stack's last start with the present number of running containers of each service.
// If no container runs, the last numbers stay.
func startOf(containers []container, last source.Start) source.Start {
	running := map[string]int{}
	for _, c := range containers {
		if c.isUp() {
			running[c.service]++
		}
	}

	if len(running) > 0 {
		last.Running = running
	}
	return last
}

// addMount adds a volume or a bind mount to what a Compose stack's backup saves. A remote volume and a path of the host's system are only
// noted as left out. place has the mount's path on the host, and target is its path in the container.
func (f *facts) addMount(s *stack, place source.Subtree, target string) {
	named := f.volumeAt(place.Path)
	switch {
	case named.isRemote:
		s.leftOut.Add(source.Share, named.Name)
		return
	case anonymousVolumeDirectory.MatchString(place.Path):
		place.Volume = &source.Volume{Target: target}
	case named.Name != "":
		place.Volume = &named.Volume
	case f.belongsToHost(s, place.Path):
		s.leftOut.Add(source.OfSystem, place.Path)
		return
	}

	f.addPlace(s, place)
}

// belongsToHost reports whether the path of a bind mount is the host's rather than a Compose stack's, so that the stack's backup omits it.
// That holds for a special file such as a socket, and for a system or shared path such as /opt, unless it is within what the stack saves.
func (f *facts) belongsToHost(s *stack, mounted string) bool {
	if f.places[mounted] == placeSpecial {
		return true
	}

	realPath := f.Real(mounted)
	isWithinStack := slices.ContainsFunc(s.places, func(place source.Subtree) bool { return source.IsWithin(realPath, place.Path) })
	if isWithinStack {
		return false
	}
	return isSystemOrShared(realPath) || source.IsWithin(mounted, "/etc")
}

// addPlace adds a folder, file or volume to what a Compose stack's backup saves. It uses the real path, and keeps the given path as its
// link if the two differ. A path on a network share, or with a name that the config couldn't contain, is only noted as left out.
func (f *facts) addPlace(s *stack, place source.Subtree) {
	realPath := f.Real(place.Path)
	switch {
	case f.places[place.Path] == placeShare:
		s.leftOut.Add(source.Share, place.Path)
	case !isListable(realPath):
		s.leftOut.Add(source.OfSystem, place.Path)
	default:
		if realPath != place.Path {
			place.Link, place.Path = place.Path, realPath
		}
		s.add(place)
	}
}

// add adds a place to the stack, unless the stack already has a place with that path.
func (s *stack) add(place source.Subtree) {
	isDuplicate := slices.ContainsFunc(s.places, func(other source.Subtree) bool { return other.Path == place.Path })
	if !isDuplicate {
		s.places = append(s.places, place)
	}
}

// exists reports whether a path that the script examined is a local file or directory.
func (f *facts) exists(place string) bool {
	return f.places[place] == placeData || f.places[place] == placeEmpty
}

// isAlive reports whether anything of a stack is left on the host: a container, its own folder with data, a Compose file or a volume.
// A stack of a manager such as Portainer has no folder, so its bind mounts count instead.
func (f *facts) isAlive(s *stack) bool {
	hasContainer := len(s.containers) > 0
	hasFolder := f.places[s.project.Folder] == placeData && !sharedDirectory.MatchString(s.project.Folder)
	hasComposeFile := slices.ContainsFunc(s.project.Files, f.exists)
	hasData := slices.ContainsFunc(s.places, func(p source.Subtree) bool {
		counts := p.Volume != nil || s.isManaged
		return counts && f.exists(p.Path)
	})
	return hasContainer || hasFolder || hasComposeFile || hasData
}

// claimStrength ranks a Compose stack's right to a folder, file or volume that it uses. Of two stacks with the same path, the one with
// the higher number saves it. Having containers counts most, and then whether the path is the stack's own or only mounted.
func (s *stack) claimStrength(p source.Subtree) int {
	strength := 0
	isOwnVolume := p.Volume != nil && p.Volume.Stack == s.name
	isOnlyMounted := p.Container != "" && !isOwnVolume
	if !isOnlyMounted {
		strength++
	}
	if len(s.containers) > 0 && p.Volume == nil { // A volume stays in its stack's backups while that stack is down.
		strength += 2
	}
	return strength
}

// stackOfPath returns the name of the Compose stack whose backup contains a path, or "". The path must contain no links.
// If the folders or volumes of several stacks contain it, the innermost one wins.
func stackOfPath(stacks []*stack, realPath string) (name string) {
	longest := 0
	for _, s := range stacks {
		for _, p := range s.places {
			if source.IsWithin(realPath, p.Path) && len(p.Path) > longest {
				name, longest = s.name, len(p.Path)
			}
		}
	}
	return name
}
