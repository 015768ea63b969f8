package stacks

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"alsbot/internal/machine"
	"alsbot/internal/model"
	"alsbot/internal/nodescript"
	"alsbot/internal/planning/failure"
	"alsbot/internal/text/printed"
	"alsbot/internal/text/prose"
	"alsbot/internal/text/shell"
)

// This file asks the registries which digests the tags have. Docker Hub counts each question, so a plan asks once for each tag, on the
// first host that runs it.

var (
	askScript = nodescript.Load("stacks/ask.sh")
	probeAsk  = model.StepID{Key: "stacks-ask", Label: "ask the registries"}
)

const (
	// tagsPerProbe lets the probes of a host with many tags wait for the registries at the same time.
	tagsPerProbe = 4
	askLimit     = 3 * time.Minute
)

// These are statuses of HTTP. A pure package can't import net/http.
const (
	statusUnauthorized    = 401
	statusNotFound        = 404
	statusTooManyRequests = 429
)

// question is one probe that asks for some tags.
type question struct {
	probe model.Step
	tags  []string
}

// questionsAbout returns the probes that ask for the tags of some stacks.
func questionsAbout(stacks []*stack) (questions []question) {
	var hosts []string
	tagsOn := map[string][]string{}
	pathsOf := map[string][]string{}
	asker := map[string]string{}

	for _, s := range stacks {
		for _, svc := range s.in(machine.ImageUnasked) {
			if asker[svc.Tag] == "" {
				asker[svc.Tag] = s.host.name
				hosts = append(hosts, s.host.name)
				tagsOn[s.host.name] = append(tagsOn[s.host.name], svc.Tag)
			}
			if asker[svc.Tag] == s.host.name {
				pathsOf[svc.Tag] = append(pathsOf[svc.Tag], s.paths()...)
			}
		}
	}

	for _, name := range prose.Unique(hosts) {
		for tags := range slices.Chunk(tagsOn[name], tagsPerProbe) {
			var paths []string
			for _, tag := range tags {
				paths = append(paths, pathsOf[tag]...)
			}

			args := slices.Concat(keyed("tag", tags...), keyed("path", prose.Unique(paths)...))
			probe := probeAsk.For(tags[0], "").Probe(name, askScript.Command(args...))
			questions = append(questions, question{probe.Tolerated().WithLimit(askLimit), tags})
		}
	}

	return questions
}

// keyed returns an argument KEY=VALUE for each value.
func keyed(key string, values ...string) (args []string) {
	for _, value := range values {
		args = append(args, key+"="+value)
	}
	return args
}

// paths returns the stack's folder and its first Compose file. Their owners may have a login for its registries.
func (s *stack) paths() []string {
	files := s.Project.Files
	return append([]string{s.Project.Folder}, files[:min(len(files), 1)]...)
}

// answer is what a registry said about a tag. Without a digest, the reason says what went wrong.
type answer struct {
	digest string
	reason
}

// answersTo returns the answers to the questions that have a result, by tag.
func answersTo(questions []question, byNode map[string]model.Results) map[string]answer {
	answers := map[string]answer{}
	for _, q := range questions {
		res, wasAsked := byNode[q.probe.Node].Find(q.probe.Key, q.probe.Node)
		if !wasAsked {
			continue
		}

		for _, tag := range q.tags {
			answers[tag] = answer{reason: registryFailure(tag, res)}
		}
		for _, f := range factsOf(res, "latest") {
			if slices.Contains(q.tags, f[0]) && digestForm.MatchString(f[1]) {
				answers[f[0]] = answer{digest: f[1]}
			}
		}
	}

	return answers
}

// registryFailure says why a step got no answer about a tag from its registry.
func registryFailure(tag string, res model.Result) reason {
	registry := registryOf(tag)
	checkRegistry := model.Advise("Check that %s can reach %s.", res.Node, registry)

	for _, f := range factsOf(res, "failed") {
		if f[0] != tag {
			continue
		}

		const maxErrorBytes = 200
		status, _ := strconv.Atoi(f[1])
		text := f[2]

		switch {
		case status == statusUnauthorized:
			login := model.Typed("sudo docker login " + shell.Names(registry))
			return reason{registry + " refuses access to " + repositoryOf(tag),
				model.Advise("Run %s on %s. If the image isn't from there, add it to stacks.exclude.", login, res.Node)}
		case status == statusTooManyRequests || strings.Contains(text, "toomanyrequests"):
			return reason{registry + " has reached its limit of requests", model.Advise("Try again in some hours, or log in to it.")}
		case status == statusNotFound || strings.Contains(text, "manifest unknown"):
			return reason{registry + " no longer has that image of " + tag,
				model.Advise("Give the service another tag, or add it to stacks.exclude.")}
		case text == "":
			return reason{registry + " doesn't answer", checkRegistry}
		}
		return reason{registry + " fails: " + printed.Quotation(text, maxErrorBytes), checkRegistry}
	}

	if why, hasFailed := failure.Why(res, failure.ExpectationOf(model.Step{})); hasFailed {
		return reason{"Docker couldn't ask " + registry + ": " + why.Reason, why.Fix.AsSentence().Or(checkRegistry)}
	}
	return reason{"the answer of " + registry + " can't be read", checkRegistry}
}
