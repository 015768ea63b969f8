package hostbed

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"time"
)

// vendorKey is the file in which each node has the vendor's public key.
const vendorKey = "/etc/apt/vendor.asc"

// Vendor signs the suite Vendors, whose origin is "Acme".
type Vendor struct {
	bed  *Bed
	home string // GnuPG keeps the key there.
	// born is when the key was made, a year ago.
	born time.Time

	// The repository's mutex guards these fields.
	label, signedFor string
	signed           []byte
}

// AddVendor gives each node the suite Vendors as a source, with its key.
func (b *Bed) AddVendor() *Vendor {
	b.t.Helper()
	// The path of GnuPG's socket has to be short, and that of a test's own directory contains the test's name.
	home, err := os.MkdirTemp("", "gpg")
	must(b.t, err)
	b.t.Cleanup(func() { _ = os.RemoveAll(home) })
	v := &Vendor{bed: b, home: home, born: time.Now().AddDate(-1, 0, 0), label: "Acme"}
	b.t.Cleanup(func() {
		_ = exec.CommandContext(context.Background(), "gpgconf", "--homedir", v.home, "--kill", "all").Run()
	})
	v.gpg(0, "", "--passphrase", "", "--quick-generate-key", "Acme <acme@example.org>", "ed25519", "sign", "never")
	v.handOutKey()
	for _, n := range b.Nodes {
		n.Write("/etc/apt/sources.list.d/acme.list", fmt.Sprintf("deb [signed-by=%s] %s %s main\n", vendorKey, b.url(), Vendors))
	}
	b.Repository.mu.Lock()
	defer b.Repository.mu.Unlock()
	b.vendor = v
	return v
}

// Relabel changes the Label of the archive, which apt doesn't follow without the consent of an admin.
func (v *Vendor) Relabel(label string) {
	v.bed.Repository.mu.Lock()
	defer v.bed.Repository.mu.Unlock()
	v.label = label
}

// ExpireKey gives the nodes a copy of the key that expired months ago, until renew is called.
func (v *Vendor) ExpireKey() (renew func()) {
	v.bed.t.Helper()
	_, rest, _ := strings.Cut(string(v.gpg(0, "", "--with-colons", "--list-keys")), "\nfpr:::::::::")
	fingerprint, _, _ := strings.Cut(rest, ":")
	v.gpg(time.Hour, "", "--quick-set-expire", fingerprint, "30d")
	v.handOutKey()
	v.gpg(2*time.Hour, "", "--quick-set-expire", fingerprint, "never")
	return v.handOutKey
}

func (v *Vendor) handOutKey() {
	v.bed.t.Helper()
	key := v.gpg(0, "", "--armor", "--export")
	for _, n := range v.bed.Nodes {
		n.Write(vendorKey, string(key))
	}
}

// release returns the signed Release file for a list of packages.
func (v *Vendor) release(list []byte) []byte {
	fields := fmt.Sprintf("Origin: Acme\nLabel: %s\nSuite: %s\nCodename: %[2]s\nComponents: main\nArchitectures: %s\nSHA256:\n %x %d %s\n",
		v.label, Vendors, runtime.GOARCH, sha256.Sum256(list), len(list), listPath)
	if fields != v.signedFor {
		v.signedFor = fields
		const afterExpiry = 60 * 24 * time.Hour
		v.signed = v.gpg(afterExpiry, "Date: "+time.Now().UTC().Format(time.RFC1123)+"\n"+fields, "--digest-algo", "SHA256", "--clearsign")
	}
	return v.signed
}

// gpg runs GnuPG with a clock that stands at an age of the key. The repository's server calls it too, so it can't end the test.
func (v *Vendor) gpg(age time.Duration, input string, args ...string) []byte {
	clock := fmt.Sprint(v.born.Add(age).Unix(), "!")
	args = append([]string{"--homedir", v.home, "--batch", "--faked-system-time", clock}, args...)
	cmd := exec.CommandContext(context.Background(), "gpg", args...)
	var complaint bytes.Buffer
	cmd.Stdin = strings.NewReader(input)
	cmd.Stderr = &complaint
	output, err := cmd.Output()
	if err != nil {
		v.bed.t.Errorf("gpg %v: %v: %s", args, err, &complaint)
	}
	return output
}
