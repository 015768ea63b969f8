package firstconfig

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"

	"alsbot/executor"
)

// This file takes over the keys that ssh tries for a host.

// keys has either one file or identities. With neither, alsbot uses the agent at SSH_AUTH_SOCK.
type keys struct {
	file       string
	identities *executor.Identities
}

// defaultKey matches the keys that ssh tries if its config names none. Most of them don't exist.
var defaultKey = regexp.MustCompile(`^~/\.ssh/id_(rsa|dsa|ecdsa|ed25519|xmss)(_sk)?$`)

// keysOf returns the simplest setting with which alsbot tries the keys that ssh tries.
func keysOf(set settings, options []option) (_ keys, notes []string) {
	missing := func(file string) { notes = append(notes, notTakenOver("the key "+file, "that file wasn't found")) }
	for _, o := range options {
		if o.flag == 'i' && !exists(set.path(o.value)) { // `ssh -G` doesn't print such a file.
			missing(set.path(o.value))
		}
	}

	ids := executor.Identities{Only: set.one("identitiesonly") == "yes", Agent: agentOf(set)}
	for _, named := range slices.Concat(set["certificatefile"], set["identityfile"]) {
		file := set.path(named)
		if !exists(file) && exists(file+".pub") { // ssh looks for such a key in the agent.
			file += ".pub"
		}

		switch {
		case named == "none", slices.Contains(ids.Files, file):
		case exists(file):
			ids.Files = append(ids.Files, file)
		case !defaultKey.MatchString(named):
			missing(file)
		}
	}

	switch {
	case len(ids.Files) == 0 && (ids.Only || ids.Agent == "none"):
		return keys{}, append(notes, "IdentitiesOnly and IdentityAgent aren't taken over, because they leave no key")
	case ids.Agent != "":
	case len(ids.Files) == 0:
		return keys{}, notes
	case len(ids.Files) == 1 && os.Getenv("SSH_AUTH_SOCK") == "":
		return keys{file: ids.Files[0]}, notes
	}

	return keys{identities: &ids}, notes
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// agentOf returns ssh's IdentityAgent as a value of identities.agent.
func agentOf(set settings) string {
	socket := strings.Join(set["identityagent"], "")
	switch socket {
	case "", "SSH_AUTH_SOCK", "$SSH_AUTH_SOCK":
		return ""
	case "none":
		return socket
	}

	if socket = os.ExpandEnv(socket); socket == "" {
		return "none"
	}
	return set.path(socket)
}

// keyNotes says what may keep alsbot from logging in with some keys. It reads the same keys only once.
func (s *SSH) keyNotes(ctx context.Context, k keys) []string {
	if s.IsForOneLogin {
		return nil
	}

	target := executor.Target{IdentityFile: k.file}.Offering(k.identities)
	notes, _ := s.notesOfKeys.LoadOrStore(target, sync.OnceValue(func() []string {
		login, err := target.Login(ctx)
		switch {
		case err != nil && k == keys{}:
			return []string{"no key was found, and alsbot can't use passwords or Kerberos. Set identity_file, or add a key to an SSH agent"}
		case err != nil:
			return []string{"alsbot can't log in yet: " + err.Error()}
		case login.Agent != "" && (k.identities == nil || k.identities.Agent == ""):
			return append(login.Warnings, "alsbot uses your SSH agent, so start alsbot from a shell that has the agent")
		}
		return login.Warnings
	}))

	return notes.(func() []string)()
}
