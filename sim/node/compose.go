package node

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"
)

// This file has `docker compose`, for stacks with one file. It refuses the keys that it doesn't know.

const composeFile = "compose.yaml"

// project is the config of a stack.
type project struct {
	Name     string                    `json:"name"     yaml:"name"`
	Services map[string]composeService `json:"services" yaml:"services"`

	folder string
}

type composeService struct {
	Environment map[string]string `json:"environment,omitempty" yaml:"environment,omitempty"`
	Image       string            `json:"image"                 yaml:"image"`
	NetworkMode string            `json:"network_mode"          yaml:"network_mode"`
	Restart     string            `json:"restart"               yaml:"restart"`
	Volumes     []bind            `json:"volumes"               yaml:"volumes"`
}

// bind is a directory of the host that a container has mounted.
type bind struct {
	Type   string `json:"type"   yaml:"type"`
	Source string `json:"source" yaml:"source"`
	Target string `json:"target" yaml:"target"`
}

// parseProject reads a Compose file, and makes its paths absolute. name may be "".
func parseProject(text []byte, name, folder string) (p project, err error) {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(&p); err != nil {
		return p, err
	}

	p.Name, p.folder = cmp.Or(name, p.Name, filepath.Base(folder)), folder
	for _, service := range p.Services {
		for i, mount := range service.Volumes {
			if !filepath.IsAbs(mount.Source) {
				service.Volumes[i].Source = filepath.Join(folder, mount.Source)
			}
		}
	}
	return p, nil
}

// compose runs `docker compose` with its commands version, config and up.
func (t *tool) compose(line commandLine) error {
	if line.is("version") {
		t.say("2.26.1\n")
		return nil
	}

	file := line.value("-f")
	text, err := os.ReadFile(file)
	if file == "-" {
		text, err = io.ReadAll(t.stdin)
	}
	if err != nil {
		return err
	}
	p, err := parseProject(text, line.value("-p"), filepath.Dir(file))
	if err != nil {
		return err
	}

	switch {
	case line.is("up"):
		t.sleep(t.s.Pace)
		return t.changeDocker(func(d *Docker) error { return d.up(p, line.words[1:]) })
	case !line.is("config"):
		return errUnsimulated
	case line.has("--profiles"), line.has("-q"):
		return nil
	case line.has("--hash"):
		for _, name := range slices.Sorted(maps.Keys(p.Services)) {
			t.say("%s %s\n", name, hashOf(p.Services[name]))
		}
		return nil
	case line.value("--format") == "json":
		encoder := json.NewEncoder(t.stdout)
		encoder.SetIndent("", "  ")
		return encoder.Encode(p)
	}

	encoder := yaml.NewEncoder(t.stdout)
	encoder.SetIndent(2)
	return errors.Join(encoder.Encode(p), encoder.Close())
}

// up starts some services, or all. It recreates those whose config has changed, or whose tag names another image. It pulls nothing.
// Like the real one, it succeeds even if a container crashes.
func (d *Docker) up(p project, services []string) error {
	if len(services) == 0 {
		services = slices.Sorted(maps.Keys(p.Services))
	}

	for _, name := range services {
		service, exists := p.Services[name]
		if !exists {
			return fmt.Errorf("no such service: %s", name)
		}
		imageID := d.Tags[service.Image]
		if imageID == "" {
			return daemonError("No such image: %s", service.Image)
		}

		wanted := &Container{Stack: p.Name, Service: name, Tag: service.Image, ImageID: imageID, Hash: hashOf(service), Folder: p.folder,
			Mounts: service.Volumes, Created: clock().UTC()}
		present := d.Containers[wanted.Name()]

		switch {
		case present == nil || present.ImageID != wanted.ImageID || present.Hash != wanted.Hash:
			d.Created++
			wanted.ID = hashOf(p.folder, d.Created)
			d.Containers[wanted.Name()] = wanted
			d.start(wanted)
		case !present.Stopped.IsZero():
			d.start(present)
		}
	}

	return nil
}
