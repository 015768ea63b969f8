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

// EachKey calls visit with each identity_file of a cluster, its hosts and its bastions. visit may change the file.
func EachKey(cl *config.Cluster, visit func(file *string)) {
	visit(&cl.IdentityFile)
	for i := range cl.Hosts {
		visit(&cl.Hosts[i].IdentityFile)
	}
	for i := range cl.Bastions {
		visit(&cl.Bastions[i].IdentityFile)
	}
}

// isAmongIdentities reports whether a cluster, or one of its hosts or bastions, lists a key file under `identities`.
func isAmongIdentities(cl config.Cluster, file string) bool {
	listsFile := func(ids *config.Identities) bool { return ids != nil && slices.Contains(ids.Files, file) }
	isOnHost := slices.ContainsFunc(cl.Hosts, func(h config.Host) bool { return listsFile(h.Identities) })
	isOnBastion := slices.ContainsFunc(cl.Bastions, func(b config.Bastion) bool { return listsFile(b.Identities) })
	return listsFile(cl.Identities) || isOnHost || isOnBastion
}

// IsOwnKey reports whether a key file is in the service's directory, and so is the service's alone. Any other key may be a person's too.
func IsOwnKey(file string) bool { return path.Dir(file) == firstconfig.Directory }

// replaceKeys applies --new-key: for each SSH key file in the service's own directory, it notes in e.Rotations that the key gets replaced.
// The new key is Ed25519, unless an ALS cluster uses it. The sshd of ALS is too old for that type, and needs ECDSA.
func (e *editor) replaceKeys() error {
	if !e.NewKey {
		return nil
	}

	isUsedByALS := map[string]bool{} // This has an entry for each of the service's own key files.
	for _, cl := range e.Config.Clusters {
		EachKey(&cl, func(file *string) {
			if IsOwnKey(*file) {
				isUsedByALS[*file] = isUsedByALS[*file] || !cl.IsHosts()
			}
		})
	}

	if len(isUsedByALS) == 0 {
		return errors.New("no identity_file of the config is in " + firstconfig.Directory + ", so the service has no key of its own to replace")
	}

	for _, file := range slices.Sorted(maps.Keys(isUsedByALS)) {
		isListed := slices.ContainsFunc(e.Config.Clusters, func(cl config.Cluster) bool { return isAmongIdentities(cl, file) })
		if isListed {
			return errors.New(file + " is also listed under `identities`, and those logins would lose their key. Name it as identity_file there")
		}

		// An ECDSA key that becomes Ed25519 moves to the file for that type, unless another key is there.
		rotation := Rotation{From: file, To: file, IsECDSA: isUsedByALS[file]}
		changesType := file == firstconfig.ECDSAFile && !rotation.IsECDSA
		_, isTaken := isUsedByALS[firstconfig.Ed25519File]
		if changesType && !isTaken {
			editsBefore := len(e.doc.Made)
			e.doc.Replace(file, firstconfig.Ed25519File)
			if len(e.doc.Made) > editsBefore { // Without an edit, an environment variable names the file, so its name must stay.
				rotation.To = firstconfig.Ed25519File
			}
		}

		e.Rotations = append(e.Rotations, rotation)
	}

	return nil
}
