package hostbackup

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/text/prose"
)

// This file chooses the server into which a backup is loaded.

const flagServer = "server"

var serverFlag = model.Flag{Name: flagServer, Kind: model.KindListed, Label: "Container or PostgreSQL cluster",
	Help: "another container, a PostgreSQL cluster such as 15/main, or `host`"}

// ownServer is the value of --server for the one server that the host runs outside of containers.
const ownServer = "host"

// postgresClusterName matches the values of --server that name a PostgreSQL cluster. A container of such a name is written docker/NAME.
var postgresClusterName = regexp.MustCompile(`^[0-9.]+[/-]`)

// containerFor returns the container into which a backup's database (part) is loaded, or "" for a server on the host itself.
// named is the value of --server. Without it, the database goes to the container that it came from.
func containerFor(part source.Part, named string) string {
	if named == "" {
		return part.Container()
	}

	namesServerOnHost := named == ownServer || postgresClusterName.MatchString(named)
	if namesServerOnHost || !part.Kind.HasServers() {
		return ""
	}

	name := cmp.Or(source.Part{Server: named}.Container(), named) // The user may write NAME or docker/NAME.
	if !source.IsContainerName(name) {
		return ""
	}
	return name
}

// scopesFor returns the scopes whose servers an inspection has to list, so that serverFor can choose. named is the value of --server.
func scopesFor(part source.Part, named string) []source.Part {
	return []source.Part{part, {Kind: part.Kind, Server: source.ServerIn(containerFor(part, named))}}
}

// serversOf returns the servers of a kind in a container. Without a container, it returns those on the host itself.
func (h host) serversOf(kind source.Kind, container string) (servers []server) {
	for _, s := range h.servers {
		if kind.StandsFor(s.Kind) && s.Container() == container {
			servers = append(servers, s)
		}
	}
	return servers
}

// serverFor returns the database server into which a backup's data (part) is restored, or why there is none. It is the server that --server
// names (named), the one that the data came from, or the host's only one. Another container is never chosen without its name, since it
// belongs to another application. For a backup of files, the result only carries the host's free space.
func (h host) serverFor(part source.Part, named string) (server, blocker) {
	if h.blocker.isSet() || !part.Kind.HasServers() {
		return server{Part: part, space: h.space}, h.blocker
	}

	onHost := slices.DeleteFunc(h.serversOf(part.Kind, ""), func(s server) bool { return s.retired })
	containerName := containerFor(part, named)
	if containerName == "" {
		return h.chooseServerOnHost(part, named, onHost)
	}

	srv := server{state: containerAbsent}
	if inContainer := h.serversOf(part.Kind, containerName); len(inContainer) > 0 {
		srv = inContainer[0]
	}

	// If the backup is from the host itself and there is no such container, the user may have misspelled a server of the host.
	noSuchContainer := srv.state == containerAbsent || srv.state == dockerOff
	mayBeTypo := noSuchContainer && part.Container() == "" && len(onHost) > 0
	if mayBeTypo {
		return h.chooseServerOnHost(part, named, onHost)
	}
	return srv, h.checkContainer(part, containerName, srv)
}

// chooseServerOnHost chooses the database server outside of containers into which a backup's data (part) is restored, or says why none
// fits. It is the one that --server names (named), or else the one that the data came from, or the only one. candidates contains the host's
// servers of that kind that are in use. A dump of MariaDB doesn't go into MySQL, or the other way round.
func (h host) chooseServerOnHost(part source.Part, named string, candidates []server) (server, blocker) {
	if len(candidates) == 0 {
		return server{}, blocker{h.host + " has no " + part.Kind.Title(),
			model.Advise("Install it there, name a container with --server, or choose another host with --node.")}
	}

	acceptsDefault := named == "" || named == ownServer
	var names []string
	for _, s := range candidates {
		if s.Kind != part.Kind {
			return server{}, blocker{h.host + " runs " + s.product() + ", and the backup is from " + part.Kind.Title(),
				model.Advise("Choose a host with %s with --node.", part.Kind.Title()).NeedingOtherWords()}
		}

		acceptedNames := []string{s.Server, strings.Replace(s.Server, "/", "-", 1)} // The user may write 15/main or 15-main.
		if named != "" && slices.Contains(acceptedNames, named) {
			return s, blocker{}
		}
		isDefault := s.Server == part.Server || len(candidates) == 1
		if acceptsDefault && isDefault {
			return s, blocker{}
		}
		names = append(names, cmp.Or(s.Server, ownServer))
	}

	return server{}, blocker{h.host + " has no " + part.Kind.Title() + " " + source.Quoted(cmp.Or(named, part.Server)),
		model.Advise("Choose with --server: %s, or the name of a container.", prose.List(names)).NeedingOtherWords()}
}

// checkContainer says why a backup's database (part) can't be loaded into the server s of the container with a name, or returns the zero
// value. A test restore needs that server too, for the server's settings.
func (h host) checkContainer(part source.Part, name string, s server) blocker {
	switch {
	case s.state == containerAbsent:
		return blocker{h.host + " has no container " + name,
			model.Advise("Start its stack, or name another container with --server.").And(s.offerNeighbors())}
	case !s.blocker.isSet() && s.Kind != part.Kind:
		return blocker{"the container " + name + " runs " + s.product() + ", and the backup is from " + part.Kind.Title(),
			model.Advise("Name a container with %s with --server.", part.Kind.Title()).NeedingOtherWords()}
	}
	return s.blocker
}
