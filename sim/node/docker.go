package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/template"
	"time"
)

// This file has the program docker of a host with stacks. Like the real one, it fills Go's templates with the fields of its objects.

// fields is an object of Docker's API.
type fields = map[string]any

var errUnsimulated = errors.New("a simulated node can't do that")

func daemonError(format string, args ...any) error {
	return fmt.Errorf("Error response from daemon: "+format, args...)
}

// commandLine is the arguments of docker, divided into its options and its other words.
type commandLine struct {
	words   []string
	options map[string][]string
}

func parseCommandLine(args []string) commandLine {
	takesValue := []string{"-H", "-f", "-p", "-qn", "--filter", "--format", "--hash", "--pull", "--since", "--tail", "--type", "--until"}

	line := commandLine{options: map[string][]string{}}
	for i := 0; i < len(args); i++ {
		switch arg := args[i]; {
		case slices.Contains(takesValue, arg) && i+1 < len(args):
			i++
			line.options[arg] = append(line.options[arg], args[i])
		case strings.HasPrefix(arg, "-"):
			line.options[arg] = []string{""}
		default:
			line.words = append(line.words, arg)
		}
	}
	return line
}

// is reports whether the command begins with some words.
func (line commandLine) is(words ...string) bool {
	return len(line.words) >= len(words) && slices.Equal(line.words[:len(words)], words)
}

func (line commandLine) has(option string) bool { return line.options[option] != nil }

// value returns the last value of an option, or "".
func (line commandLine) value(option string) string {
	values := line.options[option]
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// docker never reaches the daemon of the machine on which the simulator runs.
func (t *tool) docker() int {
	switch {
	case t.machine().Docker == nil:
		return t.listApps()
	case t.failed(dockerDaemon().name):
		return t.fail(1, "Cannot connect to the Docker daemon at unix:///run/docker.sock. Is the docker daemon running?")
	}

	if err := t.runDocker(parseCommandLine(t.args)); err != nil {
		return t.fail(1, "%s", err)
	}
	return 0
}

func (t *tool) runDocker(line commandLine) error {
	d, format := t.machine().Docker, line.value("--format")

	switch {
	case line.is("compose"):
		line.words = line.words[1:]
		return t.compose(line)
	case line.is("system", "dial-stdio"):
		return t.serveRequest()
	case line.is("info"):
		return t.render(format, t.dockerInfo())
	case line.is("volume", "ls"), line.is("network", "ls"):
		return nil

	case line.is("ps"):
		return t.listContainers(line)
	case line.is("inspect") && line.value("--type") == "container":
		return t.inspectContainers(format, line.words[1:])
	case line.is("container", "inspect"):
		return t.inspectContainers(format, line.words[2:])
	case line.is("logs"):
		return d.eachContainer(line.words[1:], func(ctr *Container) error { return t.printLog(ctr, line.has("--timestamps")) })
	case line.is("events"):
		return t.listExits(format)
	case line.is("start"), line.is("stop"), line.is("restart"):
		return t.changeDocker(func(d *Docker) error {
			return d.eachContainer(line.words[1:], func(ctr *Container) error { d.control(line.words[0], ctr); return nil })
		})

	case line.is("images"):
		return t.listImages(line)
	case line.is("image", "inspect"):
		return d.eachImage(line.words[2:], func(_ string, img Image) error { return t.render(format, imageFields(img)) })
	case line.is("tag") && len(line.words) == 3:
		return t.changeDocker(func(d *Docker) error {
			return d.eachImage(line.words[1:2], func(_ string, img Image) error { d.Tags[line.words[2]] = img.id(); return nil })
		})
	case line.is("rmi"):
		return t.changeDocker(func(d *Docker) error { return d.eachImage(line.words[1:], d.removeImage) })
	}

	return errUnsimulated
}

func (t *tool) changeDocker(change func(*Docker) error) error {
	return t.disk.tryUpdate(func(s *State) error { return change(s.Nodes[t.node].Docker) })
}

func (t *tool) dockerInfo() fields {
	return fields{"Driver": "overlay2", "DockerRootDir": t.root + "/var/lib/docker"}
}

// render prints one object. A field that the simulator lacks is an error.
func (t *tool) render(format string, object fields) error {
	toJSON := func(value any) (string, error) {
		text, err := json.Marshal(value)
		return string(text), err
	}
	parsed, err := template.New("").Option("missingkey=error").Funcs(template.FuncMap{"json": toJSON}).Parse(format + "\n")
	if err != nil {
		return err
	}
	return parsed.Execute(t.stdout, object)
}

// eachContainer visits the containers with some names or IDs. It goes on after an error.
func (d *Docker) eachContainer(names []string, visit func(*Container) error) (err error) {
	all := d.containers()
	for _, name := range names {
		i := slices.IndexFunc(all, func(ctr *Container) bool { return ctr.Name() == name || strings.HasPrefix(ctr.ID, name) })
		if i < 0 {
			err = errors.Join(err, daemonError("No such container: %s", name))
			continue
		}
		err = errors.Join(err, visit(all[i]))
	}
	return err
}

// control starts, stops or restarts a container.
func (d *Docker) control(command string, ctr *Container) {
	isStopped := !ctr.Stopped.IsZero()
	switch {
	case command == "restart", command == "start" && isStopped:
		d.start(ctr)
	case command == "stop" && !isStopped:
		ctr.Stopped = clock().UTC()
	}
}

func (ctr *Container) labels() map[string]string {
	const prefix = "com.docker.compose."
	return map[string]string{prefix + "project": ctr.Stack, prefix + "service": ctr.Service, prefix + "oneoff": "False",
		prefix + "config-hash": ctr.Hash, prefix + "project.working_dir": ctr.Folder,
		prefix + "container-number": "1", prefix + "project.config_files": filepath.Join(ctr.Folder, composeFile)}
}

// listContainers is `docker ps`. Of the filters, it knows only those for labels.
func (t *tool) listContainers(line commandLine) error {
	format := line.value("--format")
	if format == "" {
		format = "{{.ID}}"
	}
	wantsAll := line.has("-a") || line.has("-aq") || line.has("-qn")

	for _, ctr := range t.machine().Docker.containers() {
		isFilteredOut := slices.ContainsFunc(line.options["--filter"], func(filter string) bool {
			key, value, _ := strings.Cut(strings.TrimPrefix(filter, "label="), "=")
			return ctr.labels()[key] != value
		})
		if isFilteredOut || (!wantsAll && ctr.Status() == "exited") {
			continue
		}

		id := ctr.ID
		if !line.has("--no-trunc") {
			id = id[:12]
		}
		if err := t.render(format, fields{"ID": id, "Names": ctr.Name(), "Ports": ""}); err != nil {
			return err
		}
	}
	return nil
}

// restartDelay is how long Docker waits before it starts a container again that has crashed.
const restartDelay = 5 * time.Second

// restarts returns how often Docker has restarted a container, and when it last started.
func (ctr *Container) restarts() (count int, last time.Time) {
	if ctr.Status() != "restarting" {
		return 0, ctr.Started
	}

	elapsed := max(0, clock().Sub(ctr.Started))
	return 1 + int(elapsed/restartDelay), ctr.Started.Add(elapsed.Truncate(restartDelay))
}

func (t *tool) inspectContainers(format string, names []string) error {
	return t.machine().Docker.eachContainer(names, func(ctr *Container) error { return t.render(format, t.containerFields(*ctr)) })
}

func (t *tool) containerFields(ctr Container) fields {
	// A script that has run `cd -P /` is in the node's directory, and takes that for the root.
	workingDir, _ := os.Getwd()
	asSeen := func(path string) string {
		if workingDir == t.root {
			return strings.TrimPrefix(path, t.root)
		}
		return path
	}
	ctr.Folder = asSeen(ctr.Folder)

	var mounts []fields
	for _, m := range ctr.Mounts {
		mounts = append(mounts, fields{"Type": m.Type, "Name": "", "Source": asSeen(m.Source), "Destination": m.Target, "RW": true})
	}

	restarts, started := ctr.restarts()
	pid, exit, finished := 0, 0, ctr.Stopped
	if ctr.Status() == "running" {
		pid = 1 << 23 // No process of Linux has this number.
	}
	if ctr.Status() == "restarting" {
		finished = started
	}
	if ctr.Failure != "" {
		exit = 1
	}

	return fields{
		"ID": ctr.ID, "Id": ctr.ID, "Name": "/" + ctr.Name(), "Image": ctr.ImageID, "Created": ctr.Created.Format(time.RFC3339Nano),
		"RestartCount": restarts, "Mounts": mounts,
		"State": fields{"Status": ctr.Status(), "Running": ctr.Status() != "exited", "Pid": pid, "ExitCode": exit, "OOMKilled": false,
			"Error": "", "Health": nil, "StartedAt": started.Format(time.RFC3339Nano), "FinishedAt": finished.Format(time.RFC3339Nano)},
		"Config": fields{"Image": ctr.Tag, "Labels": ctr.labels(), "User": "", "Cmd": []string{}, "Env": []string{}},
		"HostConfig": fields{"RestartPolicy": fields{"Name": "unless-stopped"}, "AutoRemove": false, "NetworkMode": "bridge",
			"PortBindings": fields{}},
		"NetworkSettings": fields{"Ports": fields{}, "Networks": fields{"bridge": fields{}}},
	}
}

func (t *tool) printLog(ctr *Container, withTimes bool) error {
	last := "listening on port 8080"
	if ctr.Failure != "" {
		last = ctr.Failure
	}

	_, started := ctr.restarts()
	for _, line := range []string{"starting version " + t.machine().Docker.Images[ctr.ImageID].Version, last} {
		if withTimes {
			line = started.Format(time.RFC3339Nano) + " " + line
		}
		t.say("%s\n", line)
	}
	return nil
}

// listExits is `docker events` for the last crashes of each container.
func (t *tool) listExits(format string) error {
	const remembered = 10
	for _, ctr := range t.machine().Docker.containers() {
		count, _ := ctr.restarts()
		for range min(count, remembered) {
			if err := t.render(format, fields{"Actor": fields{"ID": ctr.ID, "Attributes": fields{"exitCode": "1"}}}); err != nil {
				return err
			}
		}
	}
	return nil
}

// eachImage visits the images with some tags, IDs or references. It goes on after an error.
func (d *Docker) eachImage(names []string, visit func(name string, img Image) error) (err error) {
	for _, name := range names {
		var found *Image
		for id, img := range d.Images {
			if id == name || id == d.Tags[name] || img.reference() == name {
				found = &img
			}
		}

		if found == nil {
			err = errors.Join(err, daemonError("No such image: %s", name))
			continue
		}
		err = errors.Join(err, visit(name, *found))
	}
	return err
}

const architecture = "amd64"

func imageFields(img Image) fields {
	return fields{"Id": img.id(), "Created": img.Created.Format(time.RFC3339Nano), "RepoDigests": []string{img.reference()},
		"Os": "linux", "Architecture": architecture,
		"RootFS": fields{"Type": "layers", "Layers": []string{"sha256:" + hashOf("layer", img.id())}},
		"Config": fields{"Labels": map[string]string{"org.opencontainers.image.version": img.Version}}}
}

// tagsOf returns the tags of an image, sorted.
func (d *Docker) tagsOf(id string) (tags []string) {
	for _, tag := range slices.Sorted(maps.Keys(d.Tags)) {
		if d.Tags[tag] == id {
			tags = append(tags, tag)
		}
	}
	return tags
}

// listImages is `docker images`, with a line for each tag, and one for each image without a tag.
func (t *tool) listImages(line commandLine) error {
	d, format := t.machine().Docker, line.value("--format")
	if format == "" {
		format = "{{.ID}}"
	}

	for _, id := range slices.Sorted(maps.Keys(d.Images)) {
		tags := d.tagsOf(id)
		if len(tags) == 0 {
			tags = []string{repositoryOf(d.Images[id].Tag) + ":<none>"}
		}

		for _, tag := range tags {
			repository, name, _ := strings.CutLast(tag, ":")
			if err := t.render(format, fields{"ID": id, "Repository": repository, "Tag": name}); err != nil {
				return err
			}
		}
	}
	return nil
}

// removeImage is `docker rmi`. An image goes with its last tag, and Docker refuses that while a container uses the image.
func (d *Docker) removeImage(name string, img Image) error {
	tags := d.tagsOf(img.id())
	if len(tags) > 1 && slices.Contains(tags, name) {
		delete(d.Tags, name)
		return nil
	}

	for _, ctr := range d.Containers {
		if ctr.ImageID == img.id() {
			return daemonError("conflict: unable to remove repository reference %q - container %.12s is using it", name, ctr.ID)
		}
	}

	for _, tag := range tags {
		delete(d.Tags, tag)
	}
	delete(d.Images, img.id())
	return nil
}
