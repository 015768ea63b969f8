package source

import (
	"maps"
	"path"
	"slices"
	"strconv"
)

// This file builds the command of Compose that starts a stack as it ran.

// Start is what a stack's command needs beside its files.
type Start struct {
	// User, Home and Directory are set only if the files depend on who started the stack, or from where.
	User      string `json:"user,omitempty"`
	Home      string `json:"home,omitempty"`
	Directory string `json:"directory,omitempty"`

	Profiles []string `json:"profiles,omitempty"`
	// Running counts the running containers of each service.
	Running map[string]int `json:"running,omitempty"`
}

// WithProfiles returns the record of how a stack was started, with the Compose profiles that are needed to start its running services
// again. services contains the services of each profile.
func (s Start) WithProfiles(services map[string][]string) Start {
	profiles := slices.Sorted(maps.Keys(services))
	isCovered := map[string]bool{}
	isStopped := func(service string) bool { return s.Running[service] == 0 }
	needsProfile := func(service string) bool { return !isStopped(service) && !isCovered[service] }

	s.Profiles = nil
	addIfNeeded := func(profile string) {
		if !slices.ContainsFunc(services[profile], needsProfile) {
			return
		}
		s.Profiles = append(s.Profiles, profile)
		for _, service := range services[profile] {
			isCovered[service] = true
		}
	}

	// The profiles whose services all run come first, because any other profile would start more than was running.
	for _, profile := range profiles {
		if !slices.ContainsFunc(services[profile], isStopped) {
			addIfNeeded(profile)
		}
	}
	for _, profile := range profiles {
		addIfNeeded(profile)
	}
	return s
}

// Options returns the options with which Compose finds a stack's files. It leaves out those that only repeat Compose's defaults.
// The stack must have a Compose file.
func (p Project) Options(stack string) (words []string) {
	if stack != path.Base(p.Folder) {
		words = append(words, "-p", stack)
	}
	if p.Folder != path.Dir(p.Files[0]) {
		words = append(words, "--project-directory", p.Folder)
	}

	for _, file := range p.EnvFiles {
		isDefault := file == path.Join(p.Folder, ".env") && len(p.EnvFiles) == 1
		if !isDefault {
			words = append(words, "--env-file", file)
		}
	}

	for _, file := range p.Files {
		words = append(words, "-f", file)
	}

	return words
}

// Command returns the words with which root runs Compose for a stack, ending with some arguments. isStandalone is true if the host has only
// docker-compose. With another user's home, Docker and Python would load that user's code, so further variables make them use only root's.
func (p Project) Command(stack string, isStandalone bool, arguments ...string) []string {
	var words []string
	if p.Start.Directory != "" {
		words = append(words, "PWD="+p.Start.Directory)
	}
	if p.Start.User != "" {
		words = append(words, "USER="+p.Start.User, "HOME="+p.Start.Home, "DOCKER_CONFIG=/root/.docker")
	}
	if p.Start.User != "" && isStandalone {
		words = append(words, "PYTHONNOUSERSITE=1")
	}
	if len(words) > 0 {
		words = slices.Insert(words, 0, "env")
	}

	if isStandalone {
		words = append(words, "docker-compose")
	} else {
		words = append(words, "docker", "compose")
	}

	words = append(words, p.Options(stack)...)
	for _, profile := range p.Start.Profiles {
		words = append(words, "--profile", profile)
	}
	return append(words, arguments...)
}

// Up returns the arguments for Command that run `up` with some options, and give each service as many containers as it had.
func (p Project) Up(options ...string) []string {
	words := append([]string{"up"}, options...)
	for _, service := range slices.Sorted(maps.Keys(p.Start.Running)) {
		if count := p.Start.Running[service]; count > 1 {
			words = append(words, "--scale", service+"="+strconv.Itoa(count))
		}
	}
	return words
}
