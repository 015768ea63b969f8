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

// keys says how to log in: with either one key file, or identities. With neither, alsbot uses the agent at SSH_AUTH_SOCK.
type keys struct {
	file       string
	identities *executor.Identities
}

// defaultKey matches the keys that ssh tries if its config names none. Most of them don't exist.
var defaultKey = regexp.MustCompile(`^~/\.ssh/id_(rsa|dsa|ecdsa|ed25519|xmss)(_sk)?$`)

// keysOf returns the simplest setting with which alsbot tries the same SSH keys as ssh: none, which means the default agent, one key file,
// or a full `identities` section. set is the output of `ssh -G` for the host, and options are those that ssh got for it.
// The notes tell the person about keys that alsbot can't use.
func keysOf(set settings, options []option) (_ keys, notes []string) {
	files, missing := keyFilesOf(set, options)
	for _, file := range missing {
		notes = append(notes, notTakenOver("the key "+file, "that file wasn't found"))
	}

	ids := executor.Identities{Files: files, Only: set.first("identitiesonly") == "yes", Agent: agentOf(set)}
	needsFiles := ids.Only || ids.Agent == "none"
	usesDefaultAgent := ids.Agent == ""
	hasNoAgent := usesDefaultAgent && os.Getenv("SSH_AUTH_SOCK") == ""
	switch {
	case len(files) == 0 && needsFiles:
		return keys{}, append(notes, "IdentitiesOnly and IdentityAgent aren't taken over, because they leave no key")
	case len(files) == 0 && usesDefaultAgent:
		return keys{}, notes
	case len(files) == 1 && hasNoAgent:
		return keys{file: files[0]}, notes
	}

	return keys{identities: &ids}, notes
}

// keyFilesOf returns the certificates and key files that ssh tries for a host: those that exist, and those that are missing.
// ssh's default keys never count as missing.
func keyFilesOf(set settings, options []option) (files, missing []string) {
	for _, o := range options {
		if o.flag == 'i' && !exists(set.path(o.value)) { // `ssh -G` doesn't print such a file.
			missing = append(missing, set.path(o.value))
		}
	}

	for _, named := range slices.Concat(set["certificatefile"], set["identityfile"]) {
		file := set.path(named)
		if !exists(file) && exists(file+".pub") { // ssh then takes the private key from the agent.
			file += ".pub"
		}
		if named == "none" || slices.Contains(files, file) {
			continue
		}

		if exists(file) {
			files = append(files, file)
		} else if !defaultKey.MatchString(named) {
			missing = append(missing, file)
		}
	}

	return files, missing
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

// agentOf returns ssh's IdentityAgent as a value of identities.agent: "" for the default agent, "none", or the path of a socket.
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

// keyNotes returns warnings about what may keep alsbot from logging in with some SSH keys, such as that no key was found.
// It reads the same keys only once, also if many hosts use them.
func (s *SSH) keyNotes(ctx context.Context, k keys) []string {
	// Keys that are only used now, and go into no lasting config, need no warnings.
	if s.IsForOneLogin {
		return nil
	}

	target := executor.Target{IdentityFile: k.file}.Offering(k.identities)
	readOnce, _ := s.notesOfKeys.LoadOrStore(target, sync.OnceValue(func() []string { return readKeyNotes(ctx, target, k) }))
	return readOnce.(func() []string)()
}

// readKeyNotes loads the keys k, which target offers, and returns a note for each problem with them.
func readKeyNotes(ctx context.Context, target executor.Target, k keys) []string {
	login, err := target.Login(ctx)
	if err != nil {
		// The host names no key at all, so alsbot has tried only the default SSH agent.
		if k == (keys{}) {
			return []string{"no key was found, and alsbot can't use passwords or Kerberos. Set identity_file, or add a key to an SSH agent"}
		}
		return []string{"alsbot can't log in yet: " + err.Error()}
	}

	namesAgent := k.identities != nil && k.identities.Agent != ""
	if login.Agent != "" && !namesAgent {
		return append(login.Warnings, "alsbot uses your SSH agent, so start alsbot from a shell that has the agent")
	}
	return login.Warnings
}
