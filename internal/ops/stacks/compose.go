package stacks

import (
	"slices"
	"strconv"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/model/source"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file finds a stack's command, and proves that this command changes nothing but images.

var (
	compareScript = nodescript.Load("stacks/compare.sh")

	probeStart   = model.StepID{Key: "stacks-start", Label: "find out how a stack was started"}
	probeCompare = model.StepID{Key: "stacks-compare", Label: "compare the files and the containers of "}
)

// compareProbe returns the probe that compares the files of a stack with its containers.
func compareProbe(host, stack string, compose []string) model.Step {
	return probeCompare.For(stack, stack).Probe(host, compareScript.Command(stackArgs(stack, compose)...)).Tolerated()
}

// stackArgs returns the arguments that compose.pl reads.
func stackArgs(stack string, compose []string) []string {
	return append(keyed("stack", stack), keyed("compose", compose...)...)
}

// comparison is the result of a compareProbe.
type comparison struct {
	result model.Result
	// differing names the services whose containers aren't what the files describe.
	differing []string
	// options contains what `up` needs to apply the differences, because it misses some kinds of them by itself.
	options []string
	// having lists the services by some keys of their config, such as build.
	having map[string][]string
	// fingerprint changes with the files and the containers. It is 0 if the comparison didn't reach its end.
	fingerprint int64
}

// optionFor contains the option of `up` for each kind of difference that needs one.
var optionFor = map[string]string{"removed": "--remove-orphans", "unnoticed": "--force-recreate"}

// comparisonOf returns the comparison of a stack. found is false if its probe hasn't run.
func comparisonOf(host, stack string, rs model.Results) (compared comparison, found bool) {
	res, found := rs.Of(probeCompare.For(stack, ""), host)
	compared = comparison{result: res, having: map[string][]string{}}
	compared.fingerprint, _ = strconv.ParseInt(firstWord(res, "fingerprint"), 10, 64)

	for _, f := range factsOf(res, "differs") {
		if source.IsContainerName(f[0]) {
			compared.differing = prose.Unique(append(compared.differing, f[0]))
		}
		if option, isNeeded := optionFor[f[1]]; isNeeded {
			compared.options = prose.Unique(append(compared.options, option))
		}
	}
	for _, f := range factsOf(res, "has") {
		compared.having[f[1]] = append(compared.having[f[1]], f[0])
	}

	return compared, found
}

// objection says why `up` would change more than images of some services. unset names the variables that the stack's files lack.
// The reason is empty if the files describe those services as they run.
func (compared comparison) objection(compose, services, unset []string) reason {
	host := compared.result.Node
	byHand := func(args ...string) model.Typed {
		return model.Typed("sudo " + shell.Names(slices.Concat(compose, args)...))
	}

	var differing []string
	for _, name := range compared.differing {
		if slices.Contains(services, name) {
			differing = append(differing, name)
		}
	}

	apply := byHand(append([]string{"up", "-d"}, compared.options...)...)
	isRefused := firstWord(compared.result, "refused") != ""
	hasVolumesFrom := func(name string) bool { return slices.Contains(compared.having["volumes_from"], name) }
	sharesVolumes := slices.ContainsFunc(differing, hasVolumesFrom)
	why, hasFailed := failure.Why(compared.result, failure.ExpectationOf(model.Step{}))

	switch {
	case len(unset) > 0 && (isRefused || len(differing) > 0):
		return reason{"its files don't describe what runs, and have no value for " + prose.UpToThree(unset),
			model.Advise("Put what the stack was started with into its .env file. Then apply any edit with %s on %s.", apply, host)}
	case isRefused:
		return reason{"Compose refuses its files", model.Advise("To see why, run %s on %s.", byHand("config", "-q"), host)}
	case hasFailed:
		return reason{"its files couldn't be compared with its containers: " + why.Reason, why.Fix.AsSentence()}
	case compared.fingerprint == 0:
		return reason{"its files couldn't be compared with its containers", model.Advise("Try again.")}
	case sharesVolumes:
		return reason{"it uses volumes_from, so alsbot can't prove that an update changes only images",
			model.Advise("Name the volumes in each service, or add the stack to stacks.exclude.")}
	case len(differing) > 0:
		return reason{"its files no longer describe how " + prose.UpToThree(differing) + " was started",
			model.Advise("Take the edit back, or apply it with %s on %s.", apply, host)}
	}
	return reason{}
}

// unusable says why Compose can't update a stack, as far as its listing shows that. Otherwise the reason is empty.
func (s *stack) unusable() reason {
	switch {
	case !s.host.hasCompose2:
		// Compose 1 replaces the volumes that only an image declares with empty ones.
		return reason{"updates need Compose 2",
			model.Advise("Install Docker's Compose plugin on %s, and start the stack with it once.", s.host.name)}
	case s.StartCommand == nil:
		return reason{"its Compose files aren't on the host",
			model.Advise("Update it with the tool that has started it, and add it to stacks.exclude.")}
	}

	imageOf := map[string]string{}
	inUse := s.servicesInUse()
	for _, ctr := range s.containers {
		if !inUse[ctr.service] {
			continue
		}

		if ctr.status == "paused" { // Compose would fail to start it.
			return reason{ctr.service + " is paused", model.Advise("Run %s in its folder.", model.Code("docker compose unpause"))}
		}

		tag := tagOf(ctr.image)
		if other, isKnown := imageOf[tag]; isKnown && other != ctr.imageID {
			return reason{"its containers run different images of " + printed.Printable(tag, maxTagBytes),
				model.Advise("Bring them to one image with %s in its folder.", model.Typed("docker compose up -d"))}
		}
		imageOf[tag] = ctr.imageID
	}

	return reason{}
}

// changeOf returns the change that gives the stack's services their targets. project is the stack as it was started.
//
// Compose is given all services that are in use, as a plain `up` would take them. It recreates only those with another image, and those
// that depend on them. With fewer, a service that shares the network of another would lose it. The switch adds the number of
// containers that each service has by then.
func (s *stack) changeOf(project source.Project) model.StackChange {
	change := model.StackChange{Host: s.host.name, Stack: s.Name, Paths: s.paths(), Compose: project.Command(s.Name, s.host.isStandalone),
		Up: project.Up("-d", "--no-deps", "--no-build", "--pull", "never")}

	for _, ctr := range s.containers {
		change.Containers = append(change.Containers, ctr.name)
	}
	slices.Sort(change.Containers)

	for _, svc := range s.services {
		if svc.State == machine.ImageStopped {
			continue
		}

		change.Services = append(change.Services, svc.Service)
		if svc.isRunning {
			change.Running = append(change.Running, svc.Service)
		}

		if svc.target != "" {
			change.Images = withService(change.Images, svc)
		}
	}

	change.Up = append(change.Up, change.Services...)
	return change
}

// withService adds a service with a target to the changes of its stack's tags.
func withService(images []model.ImageChange, svc *service) []model.ImageChange {
	for i := range images {
		if images[i].Tag == svc.Tag {
			images[i].Services = append(images[i].Services, svc.Service)
			return images
		}
	}
	return append(images, model.ImageChange{Tag: svc.Tag, Services: []string{svc.Service}, From: svc.Digest(), To: svc.target})
}
