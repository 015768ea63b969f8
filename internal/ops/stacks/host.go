package stacks

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"alsbot/internal/backup/hostbackup"
	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
)

// This file reads the stacks of one host. It needs no registry.

var (
	listScript = nodescript.Load("stacks/look.sh")
	probeList  = model.StepID{Key: "stacks-list", Label: "list the stacks and their images"}
)

// ListProbes returns the probes that list the stacks of some hosts, for ReadHosts.
func ListProbes(hosts []string) (probes []model.Step) {
	for _, name := range hosts {
		probes = append(probes, probeList.Probe(name, listScript.Command()).Tolerated())
	}
	return probes
}

// ReadHosts returns what the results of ListProbes say about some hosts. No service has an answer from its registry.
func ReadHosts(c model.Cluster, hosts []string, rs model.Results) (readings []model.HostImages) {
	byNode := rs.ByNode()
	for _, name := range hosts {
		readings = append(readings, readHost(c, name, byNode[name]).reading(c))
	}
	return readings
}

// host is what the listing found on one host.
type host struct {
	name string
	at   time.Time
	// unknown says, as a clause, why the stacks couldn't be read.
	unknown string
	stacks  []*stack
	images  map[string]image

	// hasSnapshotter is true for Docker's containerd store, where the ID of an image is its digest.
	hasSnapshotter bool
	hasCompose2    bool // The host has Compose 2 or later.
	isStandalone   bool // The host has only the program docker-compose.
}

// stack is one Compose project on one host.
type stack struct {
	hostbackup.Stack
	host       *host
	containers []container
	services   []*service
}

// service is one service of a stack, with what the plan has decided about it so far.
type service struct {
	machine.ServiceImage
	isRunning bool
	// target is the digest that an update would give the service, or "". fix accompanies ServiceImage.Why.
	target string
	fix    model.Advice
}

type container struct {
	name, service, image, imageID string
	status, health                string
	hasRestarted                  bool
	created, started              time.Time
	// runsAfter names the services that have to run to their end first, as a migration does.
	runsAfter []string
}

// isUp reports whether a container with a status runs, or is meant to.
func isUp(status string) bool {
	return status == "running" || status == "restarting" || status == "paused"
}

// readHost parses the listing of a host.
func readHost(c model.Cluster, name string, rs model.Results) *host {
	res, _ := rs.Of(probeList, name)
	h := &host{name: name, at: cmp.Or(res.Began, c.PlannedAt()), images: imagesIn(res)}

	projects, dockerTrouble := hostbackup.ReadStacks(res)
	why, hasFailed := failure.Why(res, failure.ExpectationOf(model.Step{}))
	switch {
	case dockerTrouble != "":
		h.unknown = dockerTrouble
	case hasFailed:
		h.unknown = why.Reason
	case res.Cut || firstWord(res, "listed") == "":
		h.unknown = "its list of containers isn't complete"
	}
	if h.unknown != "" {
		return h
	}

	h.hasSnapshotter = firstWord(res, "snapshotter") != ""
	for _, f := range factsOf(res, "compose") {
		h.isStandalone = f[0] == "docker-compose"
		h.hasCompose2 = !strings.HasPrefix(f[1], "1.") // Some builds have no number.
	}

	containers := containersIn(res)
	if !h.hasImagesOf(containers) {
		h.unknown = "Docker doesn't describe the images of its containers"
		return h
	}

	for _, project := range projects {
		s := &stack{Stack: project, host: h, containers: containers[project.Name]}
		s.readServices(slices.Concat(c.Images.Exclude, c.Images.ExcludeOn[name]))
		h.stacks = append(h.stacks, s)
	}

	return h
}

// hasImagesOf reports whether the listing has the image of each container. Otherwise such an image would pass for a built one.
// Only the containerd store forgets an image that is in use, and there its ID is all that an update needs.
func (h *host) hasImagesOf(byStack map[string][]container) bool {
	for _, containers := range byStack {
		for _, ctr := range containers {
			if _, isListed := h.images[ctr.imageID]; !isListed && !h.hasSnapshotter {
				return false
			}
		}
	}
	return true
}

// containersIn returns the containers of a listing, by stack.
func containersIn(res model.Result) map[string][]container {
	byStack := map[string][]container{}
	for _, f := range factsOf(res, "member") {
		ctr := container{name: strings.TrimPrefix(f[0], "/"), service: f[2], image: f[4], imageID: f[5], status: f[6], health: f[7],
			hasRestarted: f[8] != "0", created: timeIn(f[9]), started: timeIn(f[10])}
		if !source.IsContainerName(ctr.service) {
			continue
		}

		for _, dependency := range listIn(f[3]) {
			if name, condition, _ := strings.Cut(dependency, ":"); strings.HasPrefix(condition, "service_completed_successfully") {
				ctr.runsAfter = append(ctr.runsAfter, name)
			}
		}
		byStack[f[1]] = append(byStack[f[1]], ctr)
	}

	return byStack
}

// readServices describes each service of the stack that has a container.
func (s *stack) readServices(exclude []string) {
	byService := map[string][]container{}
	for _, ctr := range s.containers {
		byService[ctr.service] = append(byService[ctr.service], ctr)
	}

	inUse := s.servicesInUse()
	isTagExcluded := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(byService)) {
		svc := s.readService(name, byService[name])
		if !inUse[name] {
			svc.State = machine.ImageStopped
		}

		isTagExcluded[svc.Tag] = isTagExcluded[svc.Tag] || isExcluded(exclude, svc.ServiceImage)
		s.services = append(s.services, svc)
	}

	// A tag names one image for the whole stack, so an excluded service keeps its neighbors with the same tag from an update too.
	for _, svc := range s.services {
		if svc.State == machine.ImageUnasked && isTagExcluded[svc.Tag] {
			svc.State = machine.ImageExcluded
		}
	}
}

// servicesInUse returns the services that run, and those that have to run to their end before one of them starts.
func (s *stack) servicesInUse() map[string]bool {
	inUse := map[string]bool{}

	var add func(name string)
	add = func(name string) {
		if inUse[name] {
			return
		}
		inUse[name] = true

		for _, ctr := range s.containers {
			if ctr.service != name {
				continue
			}
			for _, earlier := range ctr.runsAfter {
				add(earlier)
			}
		}
	}

	for _, ctr := range s.containers {
		if isUp(ctr.status) {
			add(ctr.service)
		}
	}
	return inUse
}

// readService describes one service from its containers.
func (s *stack) readService(name string, containers []container) *service {
	first := containers[0]
	img := s.host.images[first.imageID]
	tag := tagOf(first.image)

	svc := &service{Stack: s.Name, Service: name, Tag: printed.Printable(tag, maxTagBytes), State: machine.ImageUnasked,
		Digests: s.host.digestsOf(first.imageID, tag), Version: img.version(tag), Created: img.created, RunningSince: first.created}

	for _, ctr := range containers {
		svc.isRunning = svc.isRunning || isUp(ctr.status)

		switch {
		case ctr.status == "restarting" || ctr.health == "unhealthy":
			svc.FailedAt = s.host.at
		case ctr.hasRestarted && ctr.started.After(svc.FailedAt):
			svc.FailedAt = ctr.started
		}
	}

	// Compose gives what it builds a name without a registry, and the containerd store gives that image a digest too.
	isBuiltHere := img.builtFor == s.Name && !strings.Contains(tag, "/")
	switch {
	case isPinned(tag) || !tagForm.MatchString(tag):
		svc.State = machine.ImagePinned
	case isBuiltHere || len(svc.Digests) == 0:
		svc.State = machine.ImageBuilt
	}

	return svc
}

// digestsOf returns the digests of an image in the repository of a tag. Those of images with the same content follow.
func (h *host) digestsOf(id, tag string) []string {
	img, isListed := h.images[id]

	var digests []string
	if h.hasSnapshotter && digestForm.MatchString(id) {
		digests = append(digests, id)
	}
	digests = append(digests, img.digestsIn(tag)...)

	for _, otherID := range slices.Sorted(maps.Keys(h.images)) {
		if other := h.images[otherID]; isListed && other.content == img.content {
			digests = append(digests, other.digestsIn(tag)...)
		}
	}

	return prose.Unique(digests)
}

// isDown reports whether no container of the stack runs.
func (s *stack) isDown() bool {
	return !slices.ContainsFunc(s.services, func(svc *service) bool { return svc.isRunning })
}

// in returns the stack's services that are in one of some states.
func (s *stack) in(states ...machine.ImageState) (services []*service) {
	for _, svc := range s.services {
		if slices.Contains(states, svc.State) {
			services = append(services, svc)
		}
	}
	return services
}

// stackNamed returns one stack of the host, or nil.
func (h *host) stackNamed(name string) *stack {
	for _, s := range h.stacks {
		if s.Name == name {
			return s
		}
	}
	return nil
}

// reading returns what is known of the host, for the store.
func (h *host) reading(c model.Cluster) model.HostImages {
	reading := model.HostImages{Host: h.name, At: h.at, Run: c.Run, Unknown: h.unknown}
	for _, s := range h.stacks {
		for _, svc := range s.services {
			described := svc.ServiceImage
			described.Fix = cmp.Or(svc.fix.Text, described.Fix)
			reading.Services = append(reading.Services, described)
		}
	}

	return reading
}
