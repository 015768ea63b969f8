//go:build full

package executor_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/ssh"

	"alsbot/executor"
)

// refuseAll makes a server refuse every key. The function returns the keys that were offered since its last call.
func refuseAll(s *server) (offered func() []string) {
	keys := make(chan string, 100)
	s.config.MaxAuthTries = cap(keys)
	s.config.PublicKeyCallback = func(_ ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
		keys <- strings.Fields(string(ssh.MarshalAuthorizedKey(key)))[1]
		return nil, errors.New("refused")
	}
	return func() (all []string) {
		for len(keys) > 0 {
			all = append(all, <-keys)
		}
		return all
	}
}

func TestOpenSSHOrderOfKeys(t *testing.T) {
	names := map[string]string{}
	name := func(file, name string) string {
		names[strings.Fields(read(t, file+".pub"))[1]] = name
		return file
	}
	key := func(called string) string { return name(keygen(t, "ed25519"), called) }
	file, certified, held, both, locked, shut, other := key("file"), key("certified"), key("held"), key("both"), key("locked"), key("shut"), key("other")
	sign(t, other, certified)
	name(certified+"-cert", "certificate")
	startAgent(t, other)
	otherAgent := os.Getenv("SSH_AUTH_SOCK")
	startAgent(t, held, locked, both)
	lock(t, locked)
	lock(t, shut)
	s := newServer(t)
	offered := refuseAll(s)
	s.listen(t)
	check := func(who any, want string) {
		t.Helper()
		var got []string
		for _, key := range offered() {
			got = append(got, names[key])
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%v offers %s, want %s", who, got, want)
		}
	}
	node := s.target()
	node.IdentityFile = ""
	host, port, _ := net.SplitHostPort(s.addr)
	files := []string{certified, both, file + "-missing", file, locked, file}
	for want, ids := range map[string]executor.Identities{
		"locked both held certified certificate file": {Files: files},
		"locked both certified certificate file":      {Files: files, Only: true},
		"certified certificate both file":             {Files: files[:4], Agent: "none"},
		"other both file":                             {Files: files[1:4], Agent: otherAgent},
		"both file":                                   {Files: files[1:4], Agent: otherAgent + "-gone"},
		"held file":                                   {Files: []string{file, held + ".pub"}, Only: true},
	} {
		checkRefused(t, logIn(t, node.Offering(&ids)), executor.Denied)
		check("alsbot", want)
		args := []string{"-F", "none", "-oBatchMode=yes", "-oUserKnownHostsFile=" + s.known, "-p", port, fmt.Sprint("-oIdentitiesOnly=", ids.Only)}
		if ids.Agent != "" {
			args = append(args, "-oIdentityAgent="+ids.Agent)
		}
		for _, file := range ids.Files {
			args = append(args, "-i", file)
		}
		said, _ := exec.Command("ssh", append(args, host, "true")...).CombinedOutput()
		check("ssh, which says "+string(said), want)
	}

	// A key that nobody can sign with uses up no attempt.
	checkRefused(t, logIn(t, node.Offering(&executor.Identities{Files: []string{shut}, Only: true})), executor.Setup, "ssh-add "+shut)
	node.IdentityFile = file
	checkRefused(t, logIn(t, node.Offering(&executor.Identities{Files: []string{shut, other}, Only: true})), executor.Denied, "ssh-add "+shut)
	check("alsbot", "file other")

	// Without identities, alsbot offers what 1.2.0 offered.
	for file, want := range map[string]string{
		"": "held locked both", file: "file", both: "both", locked: "locked", held + ".pub": "held", certified: "certified certificate",
	} {
		node.IdentityFile = file
		checkRefused(t, logIn(t, node), executor.Denied)
		check("identity_file", want)
	}
}

func TestOpenSSHMaxAuthTries(t *testing.T) {
	s := startSSHD(t, "", "ecdsa", "ecdsa")
	var keys []string
	for range 7 {
		keys = append(keys, keygen(t, "ed25519"))
	}
	startAgent(t, keys...)
	node := s.target()
	node.IdentityFile = ""
	repeated := node.Offering(&executor.Identities{Files: slices.Concat(keys[:3], keys[:3])})
	s.authorize(t, keys[5])
	must(t, logIn(t, repeated))
	s.authorize(t, keys[6])
	must(t, logIn(t, node.Offering(&executor.Identities{Files: keys[6:]})))
	checkRefused(t, logIn(t, repeated), executor.Denied, "MaxAuthTries", "identities.only")
	if login, err := repeated.Login(t.Context()); err != nil || !strings.Contains(fmt.Sprint(login.Warnings), "7 keys") {
		t.Errorf("got %+v, %v", login, err)
	}
}

func TestOnlyAnOldServerGetsARemarkOnEd25519(t *testing.T) {
	for _, c := range []struct {
		version, key string
		remark       bool
	}{{"OpenSSH_5.9p1", "ed25519", true}, {"OpenSSH_5.9p1", "ecdsa", false}, {"OpenSSH_10.0p2", "ed25519", false}, {"dropbear", "ed25519", false}} {
		s := newServer(t)
		refuseAll(s)
		s.config.ServerVersion = "SSH-2.0-" + c.version
		s.identity = keygen(t, c.key)
		if err := logIn(t, s.listen(t).target()); err == nil || strings.Contains(err.Error(), "too old for") != c.remark {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
