package config

import (
	"reflect"
	"slices"
	"strings"
)

// The section `defaults` contains the keys that all clusters share. The reader copies them into each cluster before it decodes the tree,
// so nothing after Load knows of the section. Only reports of mistakes have to point back to it.

const sharedSection = "defaults"

var (
	// unsharableKeys identify a cluster or its machines, so they can't be shared.
	unsharableKeys = []string{"name", "formerly", "core", "hosts", "addresses", "nodes", "os.never_reboot"}
	// keysOfALS are passed on only to ALS clusters.
	keysOfALS = []string{"kato", "generation", "scratch"}

	clusterPath = form(`^clusters\[\d+\]`)
)

// isUnsharableKey reports whether a path names a key of `defaults` that only a cluster may have.
func isUnsharableKey(path string) bool {
	key, isInDefaults := strings.CutPrefix(path, sharedSection+".")
	return isInDefaults && slices.Contains(unsharableKeys, key)
}

// moveDefaultsToClusters copies the keys of the section `defaults` into each cluster of the config's raw tree, and removes that section.
// Plain hosts get no keys that only ALS has. It keeps the section in r.shared for the checks.
func (r *reader) moveDefaultsToClusters(tree map[string]any) error {
	shared, _ := tree[sharedSection].(map[string]any)
	delete(tree, sharedSection)
	if shared == nil {
		return nil
	}

	clusters, _ := tree["clusters"].([]any)
	for i, element := range clusters {
		cluster, _ := element.(map[string]any)
		if cluster == nil {
			continue
		}

		kind := cluster["kind"]
		if kind == nil {
			kind = shared["kind"]
		}

		for key, value := range shared {
			if kind == KindHosts && slices.Contains(keysOfALS, key) {
				continue
			}
			r.inherit(at("clusters", i), cluster, key, value)
		}
	}

	// The section has the keys of a cluster, so it is decoded as the only cluster of a config.
	decoded, err := decode(map[string]any{"clusters": []any{shared}})
	if err != nil {
		return err
	}
	r.shared = &decoded.Clusters[0]
	return nil
}

// inherit passes one key of `defaults`, with its value, to section, which is the part of a cluster at path. If both have a map at that
// key, the maps are merged. Any other value that the cluster sets stays, even if it is empty.
func (r *reader) inherit(path string, section map[string]any, key string, value any) {
	path = join(path, key)
	sharedMap, isSharedMap := value.(map[string]any)
	ownMap, isOwnMap := section[key].(map[string]any)
	if isSharedMap && isOwnMap {
		for subkey, subvalue := range sharedMap {
			r.inherit(path, ownMap, subkey, subvalue)
		}
		return
	}

	if section[key] == nil && !r.cleared[path] { // A list that is written as "" is nil too, but inherits nothing.
		section[key] = value
		r.inherited = append(r.inherited, path)
	}
}

// checkShared checks the section `defaults` as if it were a cluster, so that a mistake is found even if no cluster inherits it.
func (r *reader) checkShared() {
	if r.shared == nil {
		return
	}

	c := *r.shared
	r.oneOf(sharedSection+".kind", c.Kind, KindALS, KindHosts)
	c.Kind = KindHosts // The rules for ALS are stricter. They are checked for each ALS cluster that inherits a key.
	c.checkSharable(r.report, sharedSection)
	if c.User != "" {
		r.checkLogin(sharedSection+".user", c.User)
	}
}

// eachSharedSecret is like Config.eachSecret for the secrets of `defaults`.
func (r *reader) eachSharedSecret(fn func(path string, s Secret)) {
	if r.shared != nil {
		secretsIn(reflect.ValueOf(*r.shared), sharedSection, fn)
	}
}

// isInherited reports whether a key of a cluster has its value from `defaults`.
func (r *report) isInherited(path string) bool {
	return slices.ContainsFunc(r.inherited, func(inherited string) bool { return within(path, inherited) })
}

// origin returns the path at which a key's value is written. For an inherited key of a cluster, that is its path in `defaults`.
func (r *report) origin(path string) string {
	if r.isInherited(path) {
		return clusterPath().ReplaceAllLiteralString(path, sharedSection)
	}
	return path
}

// isMissingThroughDefaults reports whether a cluster lacks the key at path only because that key has a mistake in `defaults`, or is
// misspelled there. For example, clusters[0].user is then missing because of defaults.user, and needs no message of its own.
func (r *report) isMissingThroughDefaults(path string) bool {
	sharedPath := clusterPath().ReplaceAllLiteralString(path, sharedSection)
	isKeyOfCluster := sharedPath != path
	_, isSet := r.places[path]
	if isSet || !isKeyOfCluster || isUnsharableKey(sharedPath) {
		return false
	}

	isAboutKey := func(m Mistake) bool { return m.Path == sharedPath || m.Path == sharedSection }
	return slices.ContainsFunc(r.problems, isAboutKey) || slices.Contains(r.misspelled, sharedPath)
}

// mergeInheritedWarnings rewrites each warning about an inherited key so that it names `defaults` instead of a cluster, and removes
// the duplicates.
func (c *Config) mergeInheritedWarnings(r *report) {
	warnings := c.Warnings
	c.Warnings = nil
	for _, warning := range warnings {
		path, _, _ := strings.Cut(warning, ": ")
		warning = r.origin(path) + warning[len(path):]
		if !slices.Contains(c.Warnings, warning) {
			c.Warnings = append(c.Warnings, warning)
		}
	}
}
