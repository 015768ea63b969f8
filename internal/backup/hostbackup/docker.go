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

// dockerFacts contains what Docker reported about its host.
type dockerFacts struct {
	docker     containerState
	containers []container
	volumes    []volume
	// networks maps each network to the stack that created it, or to "".
	networks map[string]string
}

type container struct {
	name, image string
	status      containerState
	created     time.Time
	// stack is "" for a container that `docker compose up` didn't create. folder is the stack's working directory.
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

// volume is a named volume of Docker. mountpoint is the directory that Docker keeps for it. directory is where its data is:
// the same directory, or the host's directory that the volume is bound to.
type volume struct {
	source.Volume
	mountpoint, directory string
	isRemote              bool
}

// volumeDirectory matches the directory of a volume. Its group is the volume's name.
var volumeDirectory = regexp.MustCompile(`/volumes/([A-Za-z0-9][\w.-]*)/_data$`)

// readDocker adds one line of docker.sh to the facts, and reports false if the key isn't one of that script. words contains the fields
// of the line's value. A line with details belongs to the last container or volume before it.
func (d *dockerFacts) readDocker(key string, words [6]string) bool {
	lastContainer, lastVolume := new(container), new(volume)
	if n := len(d.containers); n > 0 {
		lastContainer = &d.containers[n-1]
	}
	if n := len(d.volumes); n > 0 {
		lastVolume = &d.volumes[n-1]
	}

	switch key {
	case "docker":
		d.docker = containerState(words[0])
	case "volume":
		name := path.Base(strings.TrimSuffix(words[0], "/_data"))
		d.volumes = append(d.volumes, volume{Name: name, mountpoint: words[0], directory: words[0]})
	case "device":
		isLocal := path.IsAbs(words[0]) && !strings.HasPrefix(words[0], "//")
		lastVolume.isRemote = words[0] != "" && !isLocal
		if isLocal && !systemPath.MatchString(words[0]) {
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
	case "stack": // A container inherits the labels of its image, but only Compose sets the label `oneoff` to False.
		stack, service := words[0], words[1]
		isOfCompose := words[2] == "False"
		hasValidNames := source.IsContainerName(stack) && source.IsContainerName(service) && isLastingName(lastContainer.name)
		if isOfCompose && hasValidNames {
			lastContainer.stack, lastContainer.service = stack, service
			lastContainer.folder = words[3]
		}
	case "joined":
		lastContainer.networks = append(lastContainer.networks, words[0])
	case "network":
		d.networks[words[0]] = words[1]
	case "mount":
		if path.IsAbs(words[0]) {
			mount := containerMount{
				source:     cmp.Or(d.volumeAt(words[0]).directory, words[0]),
				target:     words[1],
				isBind:     words[2] == "bind",
				isWritable: words[3] == "true",
			}
			lastContainer.mounts = append(lastContainer.mounts, mount)
		}
	default:
		return false
	}

	return true
}

// volumeAt returns the named volume that has a mountpoint, or the zero value.
func (d *dockerFacts) volumeAt(mountpoint string) volume {
	for _, v := range d.volumes {
		if v.mountpoint == mountpoint {
			return v
		}
	}
	return volume{}
}

// containerOf returns the container with a name, or else the container with the same stack, service and number.
// The versions of Compose differ in how they name containers, such as shop_db_1 and shop-db-1.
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

// containersOf returns the containers of a stack.
func (d *dockerFacts) containersOf(stack string) (containers []container) {
	for _, c := range d.containers {
		if c.stack == stack {
			containers = append(containers, c)
		}
	}
	return containers
}
