package stacks

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"alsbot/internal/machine"
)

// This file reads the names of images.

var (
	digestForm  = regexp.MustCompile(`^sha256:[0-9a-f]{64}$`)
	imageIDForm = regexp.MustCompile(`^(sha256:)?[0-9a-f]{12,64}$`)
	tagForm     = regexp.MustCompile(`^[A-Za-z0-9][\w.:/-]{0,400}$`)
	hubPrefix   = regexp.MustCompile(`^((index\.|registry-1\.)?docker\.io/)?(library/)?`)
)

// maxTagBytes limits a tag that people see.
const maxTagBytes = 400

// isPinned reports whether the `image` of a service names one image for good.
func isPinned(image string) bool {
	return strings.Contains(image, "@") || imageIDForm.MatchString(image)
}

// tagOf returns the `image` of a service as Docker lists it, so that two spellings of one tag are equal.
func tagOf(image string) string {
	if isPinned(image) {
		return image
	}

	tag := hubPrefix.ReplaceAllString(image, "")
	if repositoryOf(tag) == tag {
		tag += ":latest"
	}
	return tag
}

// repositoryOf returns a tag without the part after its last colon. The port of a registry stays.
func repositoryOf(tag string) string {
	if colon := strings.LastIndex(tag, ":"); colon > strings.LastIndex(tag, "/") {
		return tag[:colon]
	}
	return tag
}

// registryOf returns the host of a tag's registry.
func registryOf(tag string) string {
	first, _, hasPath := strings.Cut(tag, "/")
	isHost := strings.ContainsAny(first, ".:") || first == "localhost"
	if hasPath && isHost {
		return first
	}
	return "docker.io"
}

// Short returns as much of a digest as Docker shows.
func Short(digest string) string {
	hex := strings.TrimPrefix(digest, "sha256:")
	return hex[:min(len(hex), 12)]
}

// isExcluded reports whether a pattern of stacks.exclude matches a service's stack, its name with or without the stack, or its image.
// An image matches with or without its tag, and with or without the folders before its name.
func isExcluded(patterns []string, s machine.ServiceImage) bool {
	repository := repositoryOf(s.Tag)
	names := []string{s.Stack, s.Service, s.Name(), s.Tag, repository, path.Base(s.Tag), path.Base(repository)}

	for _, pattern := range patterns {
		matches := func(name string) bool {
			isMatch, _ := path.Match(hubPrefix.ReplaceAllString(pattern, ""), name) // The config has checked the pattern.
			return isMatch
		}
		if slices.ContainsFunc(names, matches) {
			return true
		}
	}
	return false
}
