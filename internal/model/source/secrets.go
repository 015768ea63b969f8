package source

import "slices"

// Secrets contains the locations of alsbot's own secrets, which stay out of every backup.
type Secrets struct {
	// Paths contains files and directories, and Names contains `exclude` patterns.
	Paths, Names []string
}

// packagedSecrets contains the directories in which alsbot's package keeps secrets. They count on every host, because another host
// may be a replica.
var packagedSecrets = []string{"/etc/alsbot", "/etc/systemd/system/alsbot.service.d"}

// keyArchives matches the files in which setup, and the manual's command, pack alsbot's keys.
const keyArchives = "alsbot-keys*.tgz"

// On returns the secrets to leave out on one host. The receiver contains those of the alsbot host. They apply only there,
// because another host may have unrelated files at the same paths.
func (s Secrets) On(isAlsbotHost bool) Secrets {
	if !isAlsbotHost {
		return Secrets{Paths: packagedSecrets}
	}
	return Secrets{Paths: slices.Concat(packagedSecrets, s.Paths), Names: append([]string{keyArchives}, s.Names...)}
}

// Has reports whether a path is a secret, or is inside one.
func (s Secrets) Has(path string) bool {
	return slices.ContainsFunc(s.Paths, func(secret string) bool { return IsWithin(path, secret) })
}

// Patterns returns the `exclude` patterns that leave the secrets out of an archive of the listed paths.
func (s Secrets) Patterns(listed []string) []string {
	patterns := slices.Clone(s.Names)
	for _, secret := range s.Paths {
		isBelowListed := slices.ContainsFunc(listed, func(path string) bool { return IsWithin(secret, path) })
		isInsideOtherSecret := slices.ContainsFunc(s.Paths, func(other string) bool { return other != secret && IsWithin(secret, other) })

		// A secret that the config names counts even outside the listed paths, because one of those may be a link to its folder.
		mayBeReached := isBelowListed || !slices.Contains(packagedSecrets, secret)
		if mayBeReached && !isInsideOtherSecret {
			patterns = append(patterns, Literal(secret))
		}
	}
	return patterns
}
