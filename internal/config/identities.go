package config

import (
	"path/filepath"

	"alsbot/internal/config/source"
)

// Identities are keys that alsbot tries as ssh does. The fields stand for ssh's IdentityFile, IdentitiesOnly and IdentityAgent.
// An identity_file in the same entry counts as the first file.
type Identities struct {
	Files []string `koanf:"files"`
	Only  bool     `koanf:"only"`  // Only leaves out the agent's keys that aren't among Files.
	Agent string   `koanf:"agent"` // Agent is a socket, or "none". The default is SSH_AUTH_SOCK.
}

const noAgent = "none"

// completeIdentities fills in the home directory, and reports mistakes. p is the path of a cluster, a host or a bastion.
func (r *report) completeIdentities(p, identityFile string, ids *Identities) {
	if ids == nil {
		return
	}

	p += ".identities"
	for i, file := range ids.Files {
		ids.Files[i] = source.InHome(file)
		if file == "" {
			r.add(at(p+".files", i), "is empty: write the path of a key, or remove the entry")
		}
	}

	ids.Agent = source.InHome(ids.Agent)
	if ids.Agent != "" && ids.Agent != noAgent && !filepath.IsAbs(ids.Agent) {
		r.add(p+".agent", "%s should be the absolute path of a socket, or none. For SSH_AUTH_SOCK, leave it out", shown(ids.Agent))
	}
	if identityFile == "" && len(ids.Files) == 0 && (ids.Only || ids.Agent == noAgent) {
		r.add(p+".files", "is required with `only: true` or `agent: none`: list at least one key")
	}
}

// namesKeys reports whether there are keys to try without SSH_AUTH_SOCK.
func (ids *Identities) namesKeys() bool { return ids != nil && (len(ids.Files) > 0 || ids.Agent != "") }
