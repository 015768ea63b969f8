package config

import (
	"reflect"
	"slices"
	"strings"
)

// The section `defaults` has the keys that all clusters share. The reader copies them into each cluster before it decodes the tree, so
// nothing after Load knows of the section. Only reports of mistakes have to point back to it.

const sharedSection = "defaults"

var (
	// ownKeys identify a cluster or its machines, so they can't be shared.
	ownKeys = []string{"name", "formerly", "core", "hosts", "addresses", "nodes", "os.never_reboot"}
	// keysOfALS are passed on only to ALS clusters.
	keysOfALS = []string{"kato", "generation", "scratch"}

	clusterPath = form(`^clusters\[\d+\]`)
)

// isOwnKey reports whether a path names a key of `defaults` that only a cluster may have.
func isOwnKey(path string) bool {
	key, shared := strings.CutPrefix(path, sharedSection+".")
	return shared && slices.Contains(ownKeys, key)
}

// share moves the keys of `defaults` into the clusters of a tree. It keeps the section in r.shared for the checks.
func (r *reader) share(tree map[string]any) error {
	shared, _ := tree[sharedSection].(map[string]any)
	delete(tree, sharedSection)
	if shared == nil {
		return nil
	}

	clusters, _ := tree["clusters"].([]any)
	for i, element := range clusters {
		own, _ := element.(map[string]any)
		if own == nil {
			continue
		}
		hosts := own["kind"] == KindHosts || own["kind"] == nil && shared["kind"] == KindHosts
		for key, value := range shared {
			if !hosts || !slices.Contains(keysOfALS, key) {
				r.inherit(at("clusters", i), own, key, value)
			}
		}
	}

	alone, err := decode(map[string]any{"clusters": []any{shared}})
	if err == nil {
		r.shared = &alone.Clusters[0]
	}
	return err
}

// inherit gives the map at path a key that it lacks. Maps merge. A list or a value that is set stays, even an empty one.
func (r *reader) inherit(path string, own map[string]any, key string, value any) {
	path = join(path, key)
	section, isSection := value.(map[string]any)
	if below, merges := own[key].(map[string]any); merges && isSection {
		for name, v := range section {
			r.inherit(path, below, name, v)
		}
	} else if own[key] == nil && !r.cleared[path] { // A list that is written as "" is nil too, but inherits nothing.
		own[key] = value
		r.inherited = append(r.inherited, path)
	}
}

// checkShared checks `defaults` by itself, so that a mistake is found even if no cluster inherits it.
func (r *reader) checkShared() {
	if r.shared == nil {
		return
	}
	c := *r.shared
	r.oneOf(sharedSection+".kind", c.Kind, KindALS, KindHosts)
	c.Kind = KindHosts // What only plain hosts allow is checked for each cluster that inherits it.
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
	return slices.ContainsFunc(r.inherited, func(p string) bool { return within(path, p) })
}

// origin returns the path at which a key's value is written.
func (r *report) origin(path string) string {
	if r.isInherited(path) {
		return clusterPath().ReplaceAllLiteralString(path, sharedSection)
	}
	return path
}

// lacksShared reports whether a cluster lacks a key only because that key has a mistake in `defaults`, or is misspelt there.
func (r *report) lacksShared(path string) bool {
	shared := clusterPath().ReplaceAllLiteralString(path, sharedSection)
	if _, own := r.places[path]; own || shared == path || isOwnKey(shared) {
		return false
	}
	hasMistake := slices.ContainsFunc(r.problems, func(p Mistake) bool { return p.Path == shared || p.Path == sharedSection })
	return hasMistake || slices.Contains(r.meant, shared)
}

// warnOnce makes the warnings about inherited keys name `defaults`, and removes those that are the same then.
func (c *Config) warnOnce(r *report) {
	all := c.Warnings
	c.Warnings = nil
	for _, w := range all {
		path, _, _ := strings.Cut(w, ": ")
		w = r.origin(path) + w[len(path):]
		if !slices.Contains(c.Warnings, w) {
			c.Warnings = append(c.Warnings, w)
		}
	}
}
