package executor_test

import (
	"path/filepath"
	"strings"
	"testing"

	"alsbot/executor"
)

// The parts of a file that unreadable passes are those that the library takes.
func FuzzKnownHosts(f *testing.F) {
	const good = "vm.example ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKKOJYvcyh8nIYpkX6JVoMGzdhcbG2BwUqFGDfRvvRXG"
	for _, line := range unreadLines {
		f.Add(line[:min(len(line), 300)])
	}
	f.Add(good)
	f.Add("@revoked " + good)
	f.Add("|1|AAAA|AAAA" + good)
	f.Fuzz(func(t *testing.T, text string) {
		path := filepath.Join(t.TempDir(), "known_hosts")
		write(t, path, text+"\n"+good+"\n<<<<<<<\n", 0o600)
		if unread := executor.UnreadLines(path); len(unread) == 0 {
			t.Error("the file cannot be read")
		}
	})
}

// unreadLines are lines about another host that cannot be read.
var unreadLines = map[string]string{
	"of SSH 1":          "old.example 1024 35 1432722500491662697379335475133233069247665771237206507221075271906594971694270800680680927318240336964587173987486100052612253553710835832216843820676909",
	"cut off":           "vm.example ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNo",
	"of a new type":     "vm.example ssh-ed448 AAAACXNzaC1lZDQ0OAAAADkAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
	"of a merge":        "<<<<<<< HEAD",
	"without a newline": "vm.example ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBA=10.0.0.9 ssh-rsa AAAA",
	"too long":          "vm.example ssh-rsa " + strings.Repeat("A", 70<<10),
	"of binary":         "\x00\x01\xff\xfe \x80 \x90",
	"revoked elsewhere": "@revoked vm.example ssh-rsa AAAA",
	"an odd marker":     "@trusted vm.example ssh-rsa AAAA",
	"a CA that is cut":  "@cert-authority * ssh-rsa AAAA",
	"hashed oddly":      "|2|AAAA|AAAA ssh-rsa AAAA",
	"an empty negation": "vm.example,! ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKKOJYvcyh8nIYpkX6JVoMGzdhcbG2BwUqFGDfRvvRXG",
	"an open bracket":   "[vm.example ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKKOJYvcyh8nIYpkX6JVoMGzdhcbG2BwUqFGDfRvvRXG",
}
