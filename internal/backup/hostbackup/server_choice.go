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

// ofCluster matches the values of --server that name a PostgreSQL cluster. A container of such a name is written docker/NAME.
var ofCluster = regexp.MustCompile(`^[0-9.]+[/-]`)

// containerFor returns the container into which a part is loaded, or "". named is the value of --server.
func containerFor(part source.Part, named string) string {
	switch name := cmp.Or(source.Part{Server: named}.Container(), named); {
	case named == "":
		return part.Container()
	case named == ownServer, ofCluster.MatchString(named), !source.IsContainerName(name), !part.Kind.HasServers():
		return ""
	default:
		return name
	}
}

// scopesFor returns where a look has to list servers, so that serverFor can choose.
func scopesFor(part source.Part, named string) []source.Part {
	return []source.Part{part, {Kind: part.Kind, Server: source.ServerIn(containerFor(part, named))}}
}

// serversOf returns the servers of a kind in a container. Without a container, it returns the host's own.
func (h host) serversOf(kind source.Kind, container string) []server {
	return slices.DeleteFunc(slices.Clone(h.servers), func(s server) bool { return !kind.StandsFor(s.Kind) || s.Container() != container })
}

// serverFor returns the server into which a part is restored: the named one, the one that it came from, or the host's only one.
// Another container is never chosen without its name, since it belongs to another application.
func (h host) serverFor(part source.Part, named string) (server, blocker) {
	if h.blocker.isSet() || !part.Kind.HasServers() {
		return server{Part: part, space: h.space}, h.blocker
	}

	all := slices.DeleteFunc(h.serversOf(part.Kind, ""), func(s server) bool { return s.retired })
	if name := containerFor(part, named); name != "" {
		s := append(h.serversOf(part.Kind, name), server{state: containerAbsent})[0]
		mayBeTypo := part.Container() == "" && len(all) > 0 && (s.state == containerAbsent || s.state == dockerOff)
		if !mayBeTypo {
			return s, h.checkContainer(part, name, s)
		}
	}

	var names []string
	for _, s := range all {
		if s.Kind != part.Kind {
			return server{}, blocker{h.host + " runs " + s.product() + ", and the backup is from " + part.Kind.Title(),
				model.Advise("Choose a host with %s with --node.", part.Kind.Title()).NeedingOtherWords()}
		}
		isNamed := named == s.Server || named == strings.Replace(s.Server, "/", "-", 1)
		isDefault := (named == "" || named == ownServer) && (s.Server == part.Server || len(all) == 1)
		if (named != "" && isNamed) || isDefault {
			return s, blocker{}
		}
		names = append(names, cmp.Or(s.Server, ownServer))
	}

	if len(all) == 0 {
		return server{}, blocker{h.host + " has no " + part.Kind.Title(),
			model.Advise("Install it there, name a container with --server, or choose another host with --node.")}
	}
	return server{}, blocker{h.host + " has no " + part.Kind.Title() + " " + source.Quoted(cmp.Or(named, part.Server)),
		model.Advise("Choose with --server: %s, or the name of a container.", prose.List(names)).NeedingOtherWords()}
}

// checkContainer says why a part can't be loaded in a container. A rehearsal needs its server too, for the settings.
func (h host) checkContainer(part source.Part, name string, s server) blocker {
	switch {
	case s.state == containerAbsent:
		return blocker{h.host + " has no container " + name,
			model.Advise("Start its stack, or name another container with --server.").And(s.offerNeighbours())}
	case !s.blocker.isSet() && s.Kind != part.Kind:
		return blocker{"the container " + name + " runs " + s.product() + ", and the backup is from " + part.Kind.Title(),
			model.Advise("Name a container with %s with --server.", part.Kind.Title()).NeedingOtherWords()}
	}
	return s.blocker
}
