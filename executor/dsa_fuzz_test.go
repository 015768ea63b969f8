package executor

import (
	"encoding/base64"
	"encoding/pem"
	"testing"

	"golang.org/x/crypto/ssh"
)

// FuzzKeyFiles checks that a DSA key is recognized in each form of file, and that no key that the library accepts passes for one.
func FuzzKeyFiles(f *testing.F) {
	f.Add([]byte("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKKOJYvcyh8nIYpkX6JVoMGzdhcbG2BwUqFGDfRvvRXG ann@example"))
	f.Add([]byte("ssh-dss AAAAB3NzaC1kc3MAAAAA"))
	f.Add(pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: []byte("openssh-key-v1\x00\x00\x00\x00\x04none")}))

	f.Fuzz(func(t *testing.T, text []byte) {
		if key, err := parsePublicKey(text); (err == nil) == (key == nil) {
			t.Fatalf("the key is %v, and the error %v", key, err)
		}

		isRefused := isDSAFile(text)
		block, _ := pem.Decode(text)
		if key, _, _, _, err := ssh.ParseAuthorizedKey(text); err == nil && block == nil && isRefused != isDSA(key) {
			t.Errorf("a key of the type %s is refused: %t", key.Type(), isRefused)
		}

		blob := append(ssh.Marshal(struct{ Type string }{dsaType}), text...)
		private := ssh.Marshal(struct {
			Cipher, KDF, Options string
			Count                uint32
			Public               []byte
		}{"none", "none", "", 1, blob})

		for _, file := range [][]byte{
			[]byte(dsaType + " " + base64.StdEncoding.EncodeToString(blob)),
			pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: append([]byte("openssh-key-v1\x00"), private...)}),
		} {
			if !isDSAFile(file) {
				t.Errorf("%q isn't recognized", file)
			}
		}
	})
}
