package source

import "slices"

// Secrets has the places of alsbot's own secrets, which stay out of every backup.
type Secrets struct {
	// Paths has files and directories, and Names has patterns of exclude.
	Paths, Names []string
}

// packaged has the places in which alsbot's package keeps secrets. They count on every host, because another host may be a replica.
var packaged = []string{"/etc/alsbot", "/etc/systemd/system/alsbot.service.d"}

// keyArchives matches the files in which setup, and the manual's command, pack alsbot's keys.
const keyArchives = "alsbot-keys*.tgz"

// On returns the secrets of one host. s has those of the alsbot host, where another host may have unrelated files.
func (s Secrets) On(isAlsbotHost bool) Secrets {
	if !isAlsbotHost {
		return Secrets{Paths: packaged}
	}
	return Secrets{Paths: slices.Concat(packaged, s.Paths), Names: append([]string{keyArchives}, s.Names...)}
}

// Has reports whether a path is a secret, or is inside one.
func (s Secrets) Has(path string) bool {
	return slices.ContainsFunc(s.Paths, func(secret string) bool { return IsWithin(path, secret) })
}

// Patterns returns the patterns that leave the secrets out of an archive of some paths.
func (s Secrets) Patterns(listed []string) []string {
	patterns := slices.Clone(s.Names)
	for _, secret := range s.Paths {
		isBelowListed := slices.ContainsFunc(listed, func(path string) bool { return IsWithin(secret, path) })
		isCovered := slices.ContainsFunc(s.Paths, func(other string) bool { return other != secret && IsWithin(secret, other) })

		// A listed path may be a link to a folder with one of the config's own files.
		mayBeReached := isBelowListed || !slices.Contains(packaged, secret)
		if mayBeReached && !isCovered {
			patterns = append(patterns, Literal(secret))
		}
	}
	return patterns
}
