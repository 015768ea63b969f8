package hostbackup

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"alsbot/internal/model/source"
)

// This file reads the facts that docker.sh prints.

// dockerFacts has what Docker has said of its host.
type dockerFacts struct {
	docker     containerState
	containers []container
	volumes    []volume
	// networks has the stack that has created each network, or "".
	networks map[string]string
}

type container struct {
	name, image string
	status      containerState
	created     time.Time
	// stack is "" for a container that `docker compose up` hasn't made. folder is the stack's.
	stack, service, folder string
	networks               []string
	mounts                 []containerMount
}

// isUp reports whether the container runs, or is meant to.
func (c container) isUp() bool {
	return c.status == containerRunning || c.status == "restarting" || c.status == "paused"
}

type containerMount struct {
	source, target     string
	isBind, isWritable bool
}

// volume is a named volume. Its directory is Docker's own, or else the host's directory that it stands for.
type volume struct {
	source.Volume
	own, directory string
	isRemote       bool
}

// ofVolume matches the directory of a volume. Its group is the volume's name.
var ofVolume = regexp.MustCompile(`/volumes/([A-Za-z0-9][\w.-]*)/_data$`)

// readDocker takes one line, and reports whether that is one of docker.sh.
func (d *dockerFacts) readDocker(key string, words [6]string) bool {
	last, lastVolume := new(container), new(volume)
	if n := len(d.containers); n > 0 {
		last = &d.containers[n-1]
	}
	if n := len(d.volumes); n > 0 {
		lastVolume = &d.volumes[n-1]
	}

	switch key {
	case "docker":
		d.docker = containerState(words[0])
	case "volume":
		name := path.Base(strings.TrimSuffix(words[0], "/_data"))
		d.volumes = append(d.volumes, volume{Name: name, own: words[0], directory: words[0]})
	case "device":
		isLocal := path.IsAbs(words[0]) && !strings.HasPrefix(words[0], "//")
		lastVolume.isRemote = words[0] != "" && !isLocal
		if isLocal && !ofSystem.MatchString(words[0]) {
			lastVolume.directory = words[0]
		}
	case "owner":
		if source.IsContainerName(words[0]) && source.IsContainerName(words[1]) {
			lastVolume.Stack, lastVolume.Key = words[0], words[1]
		}
	case "container":
		created, _ := time.Parse(time.RFC3339Nano, words[4]) // Without a time, none of its volumes counts as new.
		d.containers = append(d.containers, container{name: strings.TrimPrefix(words[0], "/"), image: words[2],
			status: containerState(words[3]), created: created})
	case "stack": // A container also has the labels of its image, but only Compose says that it is no one-off.
		if words[2] == "False" && source.IsContainerName(words[0]) && source.IsContainerName(words[1]) && isLastingName(last.name) {
			last.stack, last.service = words[0], words[1]
			last.folder = words[3]
		}
	case "joined":
		last.networks = append(last.networks, words[0])
	case "network":
		d.networks[words[0]] = words[1]
	case "mount":
		if path.IsAbs(words[0]) {
			from := cmp.Or(d.volumeAt(words[0]).directory, words[0])
			last.mounts = append(last.mounts, containerMount{from, words[1], words[2] == "bind", words[3] == "true"})
		}
	default:
		return false
	}

	return true
}

// volumeAt returns the named volume whose own directory is a path, or the zero value.
func (d *dockerFacts) volumeAt(own string) volume {
	if i := slices.IndexFunc(d.volumes, func(v volume) bool { return v.own == own }); i >= 0 {
		return d.volumes[i]
	}
	return volume{}
}

// containerOf returns the container with a name, or else one of the same service. Compose has changed its names between its versions.
func (d *dockerFacts) containerOf(stack, service, name string) (container, bool) {
	i := slices.IndexFunc(d.containers, func(c container) bool { return c.name == name })
	if i < 0 && stack != "" {
		number := name[strings.LastIndexAny(name, "-_")+1:]
		i = slices.IndexFunc(d.containers, func(c container) bool {
			return c.stack == stack && c.service == service && strings.HasSuffix(c.name, number)
		})
	}

	if i < 0 {
		return container{}, false
	}
	return d.containers[i], true
}
