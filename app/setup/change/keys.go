package change

import (
	"errors"
	"maps"
	"path"
	"slices"

	"alsbot/app/setup/firstconfig"
	"alsbot/internal/config"
)

// This file chooses the SSH keys that --new-key replaces.

// Rotation replaces the key in the file From by a new one in the file To.
type Rotation struct {
	From, To string
	IsECDSA  bool
}

// EachKey calls visit with each identity_file of a cluster.
func EachKey(cl *config.Cluster, visit func(file *string)) {
	visit(&cl.IdentityFile)
	for i := range cl.Hosts {
		visit(&cl.Hosts[i].IdentityFile)
	}
	for i := range cl.Bastions {
		visit(&cl.Bastions[i].IdentityFile)
	}
}

func isAmongIdentities(cl config.Cluster, file string) bool {
	lists := func(ids *config.Identities) bool { return ids != nil && slices.Contains(ids.Files, file) }
	return lists(cl.Identities) || slices.ContainsFunc(cl.Hosts, func(h config.Host) bool { return lists(h.Identities) }) ||
		slices.ContainsFunc(cl.Bastions, func(b config.Bastion) bool { return lists(b.Identities) })
}

// IsOwnKey reports whether a key is the service's alone. A key in another directory may be a person's too.
func IsOwnKey(file string) bool { return path.Dir(file) == firstconfig.Directory }

// replaceKeys gives each key of the service a successor. That is an Ed25519 key, unless ALS uses the key.
func (e *editor) replaceKeys() error {
	if !e.NewKey {
		return nil
	}

	isOfALS := map[string]bool{}
	for _, cl := range e.Config.Clusters {
		EachKey(&cl, func(file *string) {
			if IsOwnKey(*file) {
				isOfALS[*file] = isOfALS[*file] || !cl.IsHosts()
			}
		})
	}

	if len(isOfALS) == 0 {
		return errors.New("no identity_file of the config is in " + firstconfig.Directory + ", so the service has no key of its own to replace")
	}

	for _, file := range slices.Sorted(maps.Keys(isOfALS)) {
		if slices.ContainsFunc(e.Config.Clusters, func(cl config.Cluster) bool { return isAmongIdentities(cl, file) }) {
			return errors.New(file + " is also listed under `identities`, and those logins would lose their key. Name it as identity_file there")
		}

		r := Rotation{From: file, To: file, IsECDSA: isOfALS[file]}
		if _, isTaken := isOfALS[firstconfig.Ed25519File]; file == firstconfig.ECDSAFile && !r.IsECDSA && !isTaken {
			made := len(e.doc.Made)
			e.doc.Replace(file, firstconfig.Ed25519File)
			if len(e.doc.Made) > made { // Otherwise a variable names the file.
				r.To = firstconfig.Ed25519File
			}
		}

		e.Rotations = append(e.Rotations, r)
	}

	return nil
}
