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

// This file says which stacks of Docker Compose a host has, and which places belong to each. The backup and the look for data both ask it.

// stack is one project of Compose.
type stack struct {
	name       string
	project    source.Project
	containers []container
	// places has the stack's folder, files, mounts and volumes, also those that don't exist at the moment.
	places []source.Subtree
	// leftOut says what the stack uses, and no archive of it has.
	leftOut source.Notes
	// isManaged is true if the last backup had no Compose file, as with a stack of Portainer.
	isManaged bool
}

// ofMany matches the directories that have the data of many, so that no stack takes them whole.
var ofMany = regexp.MustCompile(`^/(etc|opt|srv|mnt|media|root|home(/[^/]+)?|var/(www|backups)|usr/local)$`)

// stacks returns the host's stacks, sorted by name. known has the last layout of each stack, which is all that tells of one that is down.
func (f *facts) stacks(known map[string]source.Layout) (all []*stack) {
	names := slices.Collect(maps.Keys(known))
	for _, c := range f.containers {
		names = append(names, c.stack)
	}

	for _, v := range f.volumes {
		names = append(names, v.Stack)
	}

	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if name != "" {
			all = append(all, f.stackOf(name, known[name]))
		}
	}

	return all
}

func (f *facts) stackOf(name string, last source.Layout) *stack {
	s := &stack{name: name, project: last.Project}
	s.isManaged = !slices.ContainsFunc(last.Places, func(p source.Subtree) bool { return p.Container == "" && p.Volume == nil })
	s.containers = slices.DeleteFunc(slices.Clone(f.containers), func(c container) bool { return c.stack != name })
	slices.SortFunc(s.containers, func(a, b container) int { return cmp.Compare(a.name, b.name) })
	if len(s.containers) > 0 {
		s.project = f.projectOf(s)
		s.project.Start = startOf(s.containers, last.Project.Start)
	}

	s.project.IsDown = len(s.containers) == 0
	f.addFolder(s, last)
	for _, c := range s.containers {
		for _, m := range slices.SortedFunc(slices.Values(c.mounts), func(a, b containerMount) int { return cmp.Compare(a.target, b.target) }) {
			f.addMount(s, source.Subtree{Path: m.source, Container: c.name, Service: c.service}, m.target)
		}
	}

	for _, v := range f.volumes {
		if v.Stack == name {
			f.addMount(s, source.Subtree{Path: v.directory}, "")
		}
	}

	for _, old := range last.Places { // Docker has forgotten the mounts of a container that was removed.
		_, isCreated := f.containerOf(name, old.Service, old.Container)
		isOfContainer := old.Container != "" || old.Volume != nil
		if isOfContainer && !isCreated && (len(s.containers) == 0 || old.Lost != nil || f.exists(old.Path)) {
			s.add(source.Subtree{Path: old.Path, Link: old.Link, Container: old.Container, Service: old.Service, Volume: old.Volume})
		}
	}

	return s
}

// projectOf returns what the labels of a stack's containers say. The newest container has the present folder.
func (f *facts) projectOf(s *stack) source.Project {
	p := f.projects[s.name]
	p.Folder = slices.MaxFunc(s.containers, func(a, b container) int { return a.created.Compare(b.created) }).folder
	for _, c := range s.containers {
		for _, network := range c.networks {
			switch owner, isKnown := f.networks[network]; {
			case !isKnown, owner == s.name, slices.Contains([]string{"bridge", "host", "none"}, network):
			case owner == "":
				p.Networks = prose.Unique(append(p.Networks, network))
			default:
				p.After = prose.Unique(append(p.After, owner))
			}
		}
	}

	return p
}

// addFolder adds the stack's folder, unless others use that too, and the files that Compose reads.
func (f *facts) addFolder(s *stack, last source.Layout) {
	switch folder := s.project.Folder; {
	case !path.IsAbs(folder):
	case ofSystem.MatchString(f.Real(folder)), ofMany.MatchString(f.Real(folder)), ofMany.MatchString(folder):
		s.leftOut.Add(source.NoFolder, folder)
	default:
		f.addPlace(s, source.Subtree{Path: folder})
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

// absentFiles returns the files that a stack's command names, and that the host doesn't have.
func (f *facts) absentFiles(p source.Project) (absent []string) {
	for _, file := range slices.Concat(p.Files, p.EnvFiles) {
		if !f.exists(file) && f.places[file] != placeShare && file != path.Join(p.Folder, ".env") {
			absent = append(absent, file)
		}
	}
	return absent
}

// startOf counts a stack's running containers. A stack without any keeps its last start.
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

// addMount adds a volume or a bind mount, unless that is the host's own. target is its path in the container.
func (f *facts) addMount(s *stack, p source.Subtree, target string) {
	real := f.Real(p.Path)
	isInFolder := slices.ContainsFunc(s.places, func(own source.Subtree) bool { return source.IsWithin(real, own.Path) })
	named := f.volumeAt(p.Path)
	switch {
	case named.isRemote:
		s.leftOut.Add(source.Share, named.Name)
		return
	case ofAnonymousVolume.MatchString(p.Path):
		p.Volume = &source.Volume{Target: target}
	case named.Name != "":
		p.Volume = &named.Volume
	case f.places[p.Path] == placeSpecial, !isInFolder && (ofSystem.MatchString(real) || ofMany.MatchString(real) ||
		source.IsWithin(p.Path, "/etc")):
		s.leftOut.Add(source.OfSystem, p.Path)
		return
	}

	f.addPlace(s, p)
}

func (f *facts) addPlace(s *stack, p source.Subtree) {
	switch real := f.Real(p.Path); {
	case f.places[p.Path] == placeShare:
		s.leftOut.Add(source.Share, p.Path)
	case !isListable(real):
		s.leftOut.Add(source.OfSystem, p.Path)
	case real != p.Path:
		p.Link, p.Path = p.Path, real
		fallthrough
	default:
		s.add(p)
	}
}

func (s *stack) add(p source.Subtree) {
	if !slices.ContainsFunc(s.places, func(had source.Subtree) bool { return had.Path == p.Path }) {
		s.places = append(s.places, p)
	}
}

// exists reports whether a path that the script has judged is a local file or directory.
func (f *facts) exists(place string) bool {
	return f.places[place] == placeData || f.places[place] == placeEmpty
}

// isAlive is false for a stack whose containers, folder and volumes are all gone. The mounts of a managed one stand for its folder.
func (f *facts) isAlive(s *stack) bool {
	return len(s.containers) > 0 || f.places[s.project.Folder] == placeData && !ofMany.MatchString(s.project.Folder) ||
		slices.ContainsFunc(s.project.Files, f.exists) ||
		slices.ContainsFunc(s.places, func(p source.Subtree) bool { return (p.Volume != nil || s.isManaged) && f.exists(p.Path) })
}

// claimStrength says how strongly a stack owns one of its places. Of two stacks with the same place, the stronger one saves it.
func (s *stack) claimStrength(p source.Subtree) int {
	strength := 0
	if p.Container == "" || p.Volume != nil && p.Volume.Stack == s.name {
		strength++
	}
	if len(s.containers) > 0 && p.Volume == nil { // A volume stays with its series while the stack is down.
		strength += 2
	}
	return strength
}

// stackOfPath returns the name of the stack with the innermost place that has a real path, or "".
func stackOfPath(all []*stack, real string) (name string) {
	longest := 0
	for _, s := range all {
		for _, p := range s.places {
			if source.IsWithin(real, p.Path) && len(p.Path) > longest {
				name, longest = s.name, len(p.Path)
			}
		}
	}
	return name
}
