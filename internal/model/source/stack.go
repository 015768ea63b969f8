package source

import (
	"path"
	"regexp"
	"slices"
)

// This file describes the stacks of Docker Compose.

// Project is what Compose needs to create a stack's containers again.
type Project struct {
	// Folder is the project's directory. It may be one that only a manager such as Portainer has.
	Folder string `json:"folder,omitempty"`
	// Files and EnvFiles are the arguments of -f and --env-file. Further contains the other files that Compose reads.
	Files    []string `json:"files,omitempty"`
	EnvFiles []string `json:"env_files,omitempty"`
	Further  []string `json:"further,omitempty"`
	// Networks contains the networks that the stack uses and that no stack creates. After names the stacks whose networks it uses.
	Networks []string `json:"networks,omitempty"`
	After    []string `json:"after,omitempty"`
	// IsDown is true if the stack had no container.
	IsDown bool `json:"is_down,omitempty"`
	// Start is how the stack ran when it last had a running container.
	Start Start `json:"start,omitzero"`
	// Servers contains the stack's database servers that were dumped in this backup or an earlier one.
	Servers []StackServer `json:"servers,omitempty"`
}

// AllFiles returns the files that Compose reads.
func (p Project) AllFiles() []string { return slices.Concat(p.Files, p.EnvFiles, p.Further) }

// StackServer is a database server in a container of a stack.
type StackServer struct {
	Container string `json:"container"`
	Service   string `json:"service"`
	// Directory is the server's data directory on the host, if it has one.
	Directory string `json:"directory,omitempty"`
	// IsArchived is true if the server had no dump this time, so that the stack's archive contains its files.
	IsArchived bool `json:"is_archived,omitempty"`
}

// Volume is one of Docker's volumes.
type Volume struct {
	// Name is "" for an anonymous volume, which only its container and its Target identify.
	Name   string `json:"name,omitempty"`
	Target string `json:"target,omitempty"`
	// Stack and Key are the labels by which Compose knows a volume that it created.
	Stack string `json:"stack,omitempty"`
	Key   string `json:"key,omitempty"`
}

// StackName returns the name of a stack's series. As an `exclude` pattern, that name leaves out the whole stack.
func StackName(stack string) string { return "stack " + stack }

// HasStack reports whether a source backs up a stack.
func (s Source) HasStack(stack string) bool {
	if s.Kind != Compose || stack == "" {
		return false
	}

	isExcluded := slices.ContainsFunc(s.Exclude, func(pattern string) bool {
		matches, _ := path.Match(pattern, StackName(stack)) // The config checked the pattern.
		return matches && IsStackPattern(pattern)
	})
	return !isExcluded && s.selects(stack)
}

var stackPattern = regexp.MustCompile(`^stack [^/]+$`)

// IsStackPattern reports whether an `exclude` pattern is about whole stacks, and not about files.
func IsStackPattern(pattern string) bool { return stackPattern.MatchString(pattern) }

// ArchivesServerIn reports whether a stack's backup contains the files of a container's database server in the place of a dump.
func (p Part) ArchivesServerIn(container string) bool {
	return slices.ContainsFunc(p.Layout.Project.Servers, func(s StackServer) bool { return s.Container == container && s.IsArchived })
}
