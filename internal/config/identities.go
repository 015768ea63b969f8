package config

import (
	"path/filepath"

	"alsbot/internal/config/source"
)

// Identities are SSH keys that alsbot tries as ssh does. The fields stand for ssh's IdentityFile, IdentitiesOnly and IdentityAgent.
// An identity_file in the same entry counts as the first file.
type Identities struct {
	Files []string `koanf:"files"`
	Only  bool     `koanf:"only"`  // Only leaves out the agent's keys that aren't among Files.
	Agent string   `koanf:"agent"` // Agent is a socket, or "none". The default is SSH_AUTH_SOCK.
}

const noAgent = "none"

// completeIdentities checks the SSH keys and the agent in a section `identities`, and replaces ~/ in their paths by the home directory.
// key is the path of a cluster, a host or a bastion, and identityFile is its identity_file.
func (r *report) completeIdentities(key, identityFile string, ids *Identities) {
	if ids == nil {
		return
	}

	key += ".identities"
	for i, file := range ids.Files {
		ids.Files[i] = source.InHome(file)
		if file == "" {
			r.add(at(key+".files", i), "is empty: write the path of a key, or remove the entry")
		}
	}

	ids.Agent = source.InHome(ids.Agent)
	isSocket := ids.Agent != "" && ids.Agent != noAgent
	if isSocket && !filepath.IsAbs(ids.Agent) {
		r.add(key+".agent", "%s should be the absolute path of a socket, or none. For SSH_AUTH_SOCK, leave it out", shown(ids.Agent))
	}

	hasFiles := identityFile != "" || len(ids.Files) > 0
	needsFiles := ids.Only || ids.Agent == noAgent
	if needsFiles && !hasFiles {
		r.add(key+".files", "is required with `only: true` or `agent: none`: list at least one key")
	}
}

// namesKeys reports whether there are keys to try without SSH_AUTH_SOCK.
func (ids *Identities) namesKeys() bool {
	if ids == nil {
		return false
	}
	return len(ids.Files) > 0 || ids.Agent != ""
}
