package hostbed

import (
	"crypto/sha256"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"alsbot/sim/loopback"
)

// Suite is a part of the repository.
type Suite string

// The suites are named like Ubuntu's, for a release with the code name "bed".
const (
	Main     Suite = "bed"
	Updates  Suite = "bed-updates"
	Security Suite = "bed-security"
	// Backports has what apt installs only on request, and NextSecurity is of the release "couch". Nodes don't know them by themselves.
	Backports    Suite = "bed-backports"
	NextSecurity Suite = "couch-security"
	// Vendors is a vendor's signed archive, which has no security suite. Nodes know it only after AddVendor.
	Vendors Suite = "stable"
)

// release returns the lines of a suite's Release file that say where it belongs.
func (s Suite) release() string {
	switch s {
	case NextSecurity:
		return "Version: 62.04\nCodename: couch"
	case Backports:
		return "Version: 60.04\nCodename: bed\nNotAutomatic: yes\nButAutomaticUpgrades: yes"
	default:
		return "Version: 60.04\nCodename: bed"
	}
}

// Go and Debian have the same names for amd64 and arm64.
const listPath = "main/binary-" + runtime.GOARCH + "/Packages"

// Repository is an apt repository on a loopback address.
type Repository struct {
	t       testing.TB
	address string
	server  *http.Server

	mu        sync.Mutex
	archives  map[string][]byte // Each package is built once, since a second build would have another checksum.
	entries   map[string]string // These are the lines of a list about each archive, such as its checksum.
	published map[Suite][]Package
	refreshes int
	vendor    *Vendor
}

func newRepository(t testing.TB) *Repository {
	t.Helper()
	listener, err := loopback.Listen(loopback.Host() + ":0")
	must(t, err)
	r := &Repository{t: t, address: listener.Addr().String(), archives: map[string][]byte{}, entries: map[string]string{},
		published: map[Suite][]Package{}}
	r.serve(listener)
	t.Cleanup(r.StopRepository)
	return r
}

// Proxy returns the address of the repository as a proxy, which answers for every name of a server.
func (r *Repository) Proxy() string { return r.address }

func (r *Repository) url() string { return "http://" + r.address + "/ubuntu" }

func (r *Repository) serve(listener net.Listener) {
	server := &http.Server{Handler: http.HandlerFunc(r.answer), ReadHeaderTimeout: time.Minute}
	r.server = server
	go func() { _ = server.Serve(listener) }()
}

// StopRepository makes the repository refuse connections.
func (r *Repository) StopRepository() { _ = r.server.Close() }

// StartRepository undoes StopRepository.
func (r *Repository) StartRepository() {
	r.t.Helper()
	listener, err := loopback.Listen(r.address)
	must(r.t, err)
	r.serve(listener)
}

// Publish adds packages to a suite. Their earlier versions stay.
func (r *Repository) Publish(suite Suite, packages ...Package) {
	r.t.Helper()
	for _, p := range packages {
		r.archive(p)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.published[suite] = append(r.published[suite], packages...)
}

// Rebuild publishes another build of a version that nodes have, and that no suite has.
func (r *Repository) Rebuild(suite Suite, p Package) {
	r.t.Helper()
	r.mu.Lock()
	delete(r.archives, poolPath(p))
	r.mu.Unlock()
	r.Publish(suite, p)
}

// Withdraw takes a version out of every list, and its file out of the pool.
func (r *Repository) Withdraw(name, version string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for suite, packages := range r.published {
		r.published[suite] = slices.DeleteFunc(packages, func(p Package) bool { return p.Name == name && p.Version == version })
	}
}

// Refreshes returns how often a node has refreshed its lists.
func (r *Repository) Refreshes() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.refreshes
}

func poolPath(p Package) string {
	return "pool/" + p.Name + "_" + strings.NewReplacer(":", "_", "+", "_", "~", "_").Replace(p.Version) + ".deb"
}

func (r *Repository) archive(p Package) []byte {
	r.t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.archives[poolPath(p)] == nil {
		archive, err := p.build(r.t.TempDir())
		must(r.t, err)
		r.archives[poolPath(p)] = archive
		r.entries[poolPath(p)] = fmt.Sprintf("Filename: %s\nSize: %d\nSHA256: %x\n", poolPath(p), len(archive), sha256.Sum256(archive))
	}
	return r.archives[poolPath(p)]
}

func (r *Repository) answer(w http.ResponseWriter, request *http.Request) {
	path := strings.TrimPrefix(request.URL.Path, "/ubuntu/")
	r.mu.Lock()
	if path == "dists/"+string(Security)+"/Release" {
		r.refreshes++
	}
	content, found := r.files()[path]
	r.mu.Unlock()
	if !found {
		http.NotFound(w, request)
		return
	}
	w.Header().Set("Content-Length", fmt.Sprint(len(content)))
	_, _ = w.Write(content) // A node may go down at any time.
}

// files returns all that the repository has now, by path.
func (r *Repository) files() map[string][]byte {
	files := map[string][]byte{}
	for _, suite := range []Suite{Main, Updates, Security, Backports, NextSecurity, Vendors} {
		var list []byte
		for _, p := range r.published[suite] {
			files[poolPath(p)] = r.archives[poolPath(p)]
			list = append(list, p.control()+r.entries[poolPath(p)]+"\n"...)
		}
		files["dists/"+string(suite)+"/"+listPath] = list
		if suite == Vendors {
			if r.vendor != nil {
				files["dists/"+string(suite)+"/InRelease"] = r.vendor.release(list)
			}
			continue
		}
		files["dists/"+string(suite)+"/Release"] = fmt.Appendf(nil,
			"Origin: Ubuntu\nLabel: Ubuntu\nSuite: %s\n%s\nDate: %s\nComponents: main\nArchitectures: %s\n"+
				"SHA256:\n %x %d %s\n",
			suite, suite.release(), time.Now().UTC().Format(time.RFC1123), runtime.GOARCH, sha256.Sum256(list), len(list), listPath)
	}
	return files
}
