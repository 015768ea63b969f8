package source

import (
	"regexp"
	"strings"
)

// containerPrefix begins the name of a server in a container. That name has no ID and no version, so a series outlasts both.
const containerPrefix = "docker/"

var containerName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,199}$`)

// IsContainerName reports whether a source can have a container of that name.
func IsContainerName(name string) bool { return containerName.MatchString(name) }

// ServerIn returns the name of the server in a container. It is "" without a container.
func ServerIn(container string) string {
	if container == "" {
		return ""
	}
	return containerPrefix + container
}

// Container returns the name of the container in which the part's server runs, or "".
func (p Part) Container() string {
	if name, found := strings.CutPrefix(p.Server, containerPrefix); found {
		return name
	}
	return ""
}
