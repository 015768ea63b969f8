package node

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// This file has the Compose stacks of plain hosts. alsbot's own scripts run for real, against the programs in docker.go and compose.go
// and the registry in registry.go. The simulated Docker has the classic store, and no volumes, ports, health checks or logins.

// StacksDir contains the folder of each stack. A folder has the file compose.yaml, and a directory of data for each service.
const StacksDir = "/opt/stacks"

const dockerSocket = "/run/docker.sock"

// dockerDaemon is the service docker. The containers outlive a restart of it, as they do with the setting live-restore.
func dockerDaemon() daemon { return daemon{950, "docker", "dockerd", []string{"libseccomp2"}} }

func hasDocker(root string) bool {
	_, missing := os.Stat(root + dockerDaemon().file("comm"))
	return missing == nil
}

// Docker is the state of one host's daemon.
type Docker struct {
	Images     map[string]Image      `json:"images"`     // The key is the ID.
	Tags       map[string]string     `json:"tags"`       // The value is the ID of an image.
	Containers map[string]*Container `json:"containers"` // The key is the name.
	Created    int                   `json:"created"`    // Created counts all containers so far.
}

// Container is the one container of a service. Docker restarts it unless somebody has stopped it.
type Container struct {
	ID      string `json:"id"`
	Stack   string `json:"stack"`
	Service string `json:"service"`
	Tag     string `json:"tag"`
	ImageID string `json:"image_id"`
	// Hash is that of the service's config, and Folder is the real path of the stack's folder.
	Hash   string `json:"hash"`
	Folder string `json:"folder"`
	Mounts []bind `json:"mounts"`

	Created time.Time `json:"created"`
	Started time.Time `json:"started"`
	Stopped time.Time `json:"stopped,omitzero"`
	// Failure is the last line of the log of a container that keeps crashing.
	Failure string `json:"failure,omitempty"`
}

// Name returns the name that Compose gives the container.
func (ctr *Container) Name() string { return ctr.Stack + "-" + ctr.Service + "-1" }

// Status returns running, restarting or exited.
func (ctr *Container) Status() string {
	switch {
	case !ctr.Stopped.IsZero():
		return "exited"
	case ctr.Failure != "":
		return "restarting"
	}
	return "running"
}

// schemaFile is in the data of a service. It has the number of the data's format.
const schemaFile = "schema"

// start runs the program of a container's image, which first migrates data of an older format.
func (d *Docker) start(ctr *Container) {
	img := d.Images[ctr.ImageID]
	ctr.Started, ctr.Stopped, ctr.Failure = clock().UTC(), time.Time{}, ""

	for _, mount := range ctr.Mounts {
		file := filepath.Join(mount.Source, schemaFile)
		text, _ := os.ReadFile(file) // New data has no such file.
		found, _ := strconv.Atoi(strings.TrimSpace(string(text)))

		if found > img.Schema {
			ctr.Failure = fmt.Sprintf("fatal: the data has schema %d, and this version reads only schema %d", found, img.Schema)
			return
		}
		if found == img.Schema {
			continue
		}
		if err := os.WriteFile(file, fmt.Appendln(nil, img.Schema), 0o644); err != nil {
			ctr.Failure = "fatal: " + err.Error()
			return
		}
	}

	if img.Crashes {
		ctr.Failure = "panic: template \"layout.html\" not found"
	}
}

// startAll starts the containers that nobody has stopped, as a boot does. A host without Docker has none.
func (d *Docker) startAll() {
	if d == nil {
		return
	}
	for _, ctr := range d.Containers {
		if ctr.Stopped.IsZero() {
			d.start(ctr)
		}
	}
}

func hashOf(parts ...any) string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendln(nil, parts...)))
}

// StartStack writes the folder of a stack on a plain host, pulls its images and starts it. It installs Docker if necessary.
// tags has the image of each service. PublishImage has to come first.
func (c *Cluster) StartStack(host, name string, tags map[string]string) error {
	srv := c.servers[host]
	if srv == nil || !srv.plain {
		return fmt.Errorf("starting a stack: the cluster has no plain host %s", host)
	}
	if srv.place != srv.root {
		return fmt.Errorf("starting a stack: the path %q needs quotes", srv.root)
	}
	if err := installDocker(srv.root); err != nil {
		return err
	}

	folder := filepath.Join(srv.root, StacksDir, name)
	text := "services:\n"
	for _, service := range slices.Sorted(maps.Keys(tags)) {
		text += fmt.Sprintf("  %s:\n    image: %s\n    network_mode: bridge\n    restart: unless-stopped\n    volumes:\n"+
			"      - {type: bind, source: ./%[1]s, target: /data}\n", service, tags[service])

		if err := os.MkdirAll(filepath.Join(folder, service), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(folder, service, "records"), []byte("the records of "+name+"\n"), 0o644); err != nil {
			return err
		}
	}

	file := filepath.Join(folder, composeFile)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		return err
	}
	p, err := parseProject([]byte(text), name, folder)
	if err != nil {
		return err
	}

	return c.disk.tryUpdate(func(s *State) error {
		m := s.Nodes[host]
		if m.Docker == nil {
			m.Docker = &Docker{Images: map[string]Image{}, Tags: map[string]string{}, Containers: map[string]*Container{}}
		}

		for _, tag := range tags {
			img, isPublished := s.latestImage(tag)
			if !isPublished {
				return fmt.Errorf("starting a stack: the registry has no image %s", tag)
			}
			m.Docker.Images[img.id()], m.Docker.Tags[tag] = img, img.id()
		}
		return m.Docker.up(p, nil)
	})
}

// installDocker gives a host the service and the files of Docker. Nothing listens on the socket.
func installDocker(root string) error {
	if hasDocker(root) {
		return nil
	}

	d := dockerDaemon()
	return errors.Join(os.MkdirAll(root+"/var/lib/docker/containers/simulated", 0o755),
		syscall.Mknod(root+dockerSocket, syscall.S_IFSOCK|0o660, 0), d.furnish(root, "/system.slice/docker.service"), d.start(root))
}

// HasDocker reports whether StartStack has installed Docker on a host.
func (c *Cluster) HasDocker(host string) bool { return hasDocker(c.disk.path(host)) }

// Stack describes the services of a stack as they are on a host, such as "app 1.1 restarting, cache 7 running".
func (c *Cluster) Stack(host, name string) (string, error) {
	d, err := c.dockerOf(host)
	if err != nil {
		return "", err
	}

	var services []string
	for _, ctr := range d.containers() {
		if ctr.Stack == name {
			services = append(services, ctr.Service+" "+d.Images[ctr.ImageID].Version+" "+ctr.Status())
		}
	}
	return strings.Join(services, ", "), nil
}

// Images returns the images that a host stores, sorted, each as its repository and its version.
func (c *Cluster) Images(host string) (names []string, err error) {
	d, err := c.dockerOf(host)
	if err != nil {
		return nil, err
	}

	for _, img := range d.Images {
		names = append(names, repositoryOf(img.Tag)+" "+img.Version)
	}
	slices.Sort(names)
	return names, nil
}

func (c *Cluster) dockerOf(host string) (*Docker, error) {
	s, err := c.disk.read()
	if err != nil {
		return nil, err
	}
	if s.Nodes[host] == nil || s.Nodes[host].Docker == nil {
		return nil, fmt.Errorf("the cluster has no host %s with Docker", host)
	}
	return s.Nodes[host].Docker, nil
}

// containers returns all containers, sorted by name.
func (d *Docker) containers() (all []*Container) {
	for _, name := range slices.Sorted(maps.Keys(d.Containers)) {
		all = append(all, d.Containers[name])
	}
	return all
}

// tryUpdate is like update, for a change that may fail. What it has changed until then stays.
func (d disk) tryUpdate(change func(*State) error) error {
	var failure error
	if err := d.update(func(s *State) { failure = change(s) }); err != nil {
		return err
	}
	return failure
}
