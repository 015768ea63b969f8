package source

import (
	"maps"
	"path"
	"slices"
	"strconv"
)

// This file has the one command that starts a stack as it ran.

// Start is what a stack's command needs beside its files.
type Start struct {
	// User, Home and Directory are set only if the files depend on who has started the stack, or from where.
	User      string `json:"user,omitempty"`
	Home      string `json:"home,omitempty"`
	Directory string `json:"directory,omitempty"`

	Profiles []string `json:"profiles,omitempty"`
	// Running counts the running containers of each service.
	Running map[string]int `json:"running,omitempty"`
}

// WithProfiles returns the start with the profiles that its running services need. services has the services of each profile.
// A profile whose services all run is preferred, because another one would start more.
func (s Start) WithProfiles(services map[string][]string) Start {
	names := slices.Sorted(maps.Keys(services))
	isStopped := func(service string) bool { return s.Running[service] == 0 }

	s.Profiles = nil
	isCovered := map[string]bool{}
	for _, mayStartMore := range []bool{false, true} {
		for _, name := range names {
			isNeeded := slices.ContainsFunc(services[name], func(service string) bool { return !isStopped(service) && !isCovered[service] })
			startsTooMuch := !mayStartMore && slices.ContainsFunc(services[name], isStopped)
			if !isNeeded || startsTooMuch {
				continue
			}

			s.Profiles = append(s.Profiles, name)
			for _, service := range services[name] {
				isCovered[service] = true
			}
		}
	}
	return s
}

// Options returns the options with which Compose finds a stack's files. The stack must have a Compose file.
func (p Project) Options(stack string) (words []string) {
	if stack != path.Base(p.Folder) {
		words = append(words, "-p", stack)
	}
	if p.Folder != path.Dir(p.Files[0]) {
		words = append(words, "--project-directory", p.Folder)
	}

	for _, file := range p.EnvFiles {
		if file != path.Join(p.Folder, ".env") || len(p.EnvFiles) > 1 {
			words = append(words, "--env-file", file)
		}
	}

	for _, file := range p.Files {
		words = append(words, "-f", file)
	}

	return words
}

// Command returns the words with which root runs Compose for a stack. isStandalone is true if the host has only docker-compose.
// With another user's home, Docker and Python would load that user's code, so further variables keep them to root's.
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

// Up returns the arguments of Command that give each service as many containers as it had, with some further options.
func (p Project) Up(options ...string) []string {
	words := append([]string{"up"}, options...)
	for _, service := range slices.Sorted(maps.Keys(p.Start.Running)) {
		if count := p.Start.Running[service]; count > 1 {
			words = append(words, "--scale", service+"="+strconv.Itoa(count))
		}
	}
	return words
}
