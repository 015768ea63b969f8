package hostbed

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/crypto/bcrypt"

	"alsbot/sim/loopback"
)

// RegistryUser and RegistryPassword are the login of a private registry.
const (
	RegistryUser     = "builder"
	RegistryPassword = "reg4Zt-secret" //nolint:gosec // It only opens the registry of a test.
)

// Registry is Debian's docker-registry. It listens on a Unix socket, and has a TCP port only inside the nodes.
type Registry struct {
	// Address is the host and port that the nodes use. It is a loopback address, for which Docker needs no certificate.
	Address string

	bed       *Bed
	dir       string
	client    *http.Client
	base      blob
	process   *exec.Cmd
	listeners []net.Listener
}

// NewRegistry starts a registry that needs no login. The nodes have to be those of NewContainers.
func (b *Bed) NewRegistry() *Registry {
	b.t.Helper()
	return b.newRegistry(false)
}

// NewPrivateRegistry is NewRegistry for one that refuses everybody but RegistryUser.
func (b *Bed) NewPrivateRegistry() *Registry {
	b.t.Helper()
	return b.newRegistry(true)
}

func (b *Bed) newRegistry(isPrivate bool) *Registry {
	t := b.t
	t.Helper()
	if _, err := exec.LookPath("docker-registry"); err != nil {
		t.Fatal("docker-registry is not installed: run scripts/setup, which installs what the tests need.")
	}

	dir, err := os.MkdirTemp("", "registry-") // The path of a socket has to be short.
	must(t, err)

	r := &Registry{Address: loopback.Host() + ":5000", bed: b, dir: dir, base: baseLayer(b.Nodes[0])}
	r.client = &http.Client{Transport: &http.Transport{
		DisableKeepAlives: true,
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return r.dial() },
	}}
	t.Cleanup(func() {
		r.Stop()
		_ = os.RemoveAll(dir) // A temporary file that stays fails no test.
	})

	config := fmt.Sprintf("version: 0.1\nlog: {level: error}\nstorage: {filesystem: {rootdirectory: %q}}\nhttp: {net: unix, addr: %q}\n",
		r.path("data"), r.path("socket"))
	if isPrivate {
		hash, err := bcrypt.GenerateFromPassword([]byte(RegistryPassword), bcrypt.MinCost)
		must(t, err)
		must(t, os.WriteFile(r.path("htpasswd"), fmt.Appendf(nil, "%s:%s\n", RegistryUser, hash), 0o600))
		config += fmt.Sprintf("auth: {htpasswd: {realm: bed, path: %q}}\n", r.path("htpasswd"))
	}
	must(t, os.WriteFile(r.path("config.yml"), []byte(config), 0o600))

	r.Start()
	return r
}

func (r *Registry) path(name string) string { return filepath.Join(r.dir, name) }

func (r *Registry) dial() (net.Conn, error) {
	return new(net.Dialer).DialContext(context.Background(), "unix", r.path("socket"))
}

// Name returns the full name of an image such as "shop:1", as a Compose file needs it.
func (r *Registry) Name(image string) string { return r.Address + "/" + image }

// Start undoes Stop. The registry still has its images and its log.
func (r *Registry) Start() {
	t := r.bed.t
	t.Helper()
	if r.process != nil {
		return
	}

	log, err := os.OpenFile(r.path("log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	must(t, err)
	defer func() { _ = log.Close() }()

	cmd := exec.CommandContext(context.Background(), "docker-registry", "serve", r.path("config.yml"))
	cmd.Env, cmd.Stdout, cmd.Stderr = environment, log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	r.process = cmd
	r.awaitSocket()

	for _, n := range r.bed.Nodes {
		listener, err := within(n.disk.handles["net"], func() (net.Listener, error) { return loopback.Listen(r.Address) })
		must(t, err)
		r.listeners = append(r.listeners, listener)
		go carry(listener, r.dial)
	}
}

func (r *Registry) awaitSocket() {
	t := r.bed.t
	t.Helper()
	deadline := time.Now().Add(2 * time.Minute)
	for {
		conn, err := r.dial()
		if err == nil {
			must(t, conn.Close())
			return
		}

		if time.Now().After(deadline) {
			t.Fatalf("the registry didn't start: %v: %s", err, r.log())
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// Stop ends the registry. The nodes' connections to it are then refused.
func (r *Registry) Stop() {
	if r.process == nil {
		return
	}

	for _, listener := range r.listeners {
		_ = listener.Close()
	}
	_ = r.process.Process.Kill() // It may have ended.
	_ = r.process.Wait()
	r.process, r.listeners = nil, nil
}

func (r *Registry) log() string {
	r.bed.t.Helper()
	log, err := os.ReadFile(r.path("log"))
	must(r.bed.t, err)
	return string(log)
}

// RegistryRequest is a line of a registry's access log.
type RegistryRequest struct {
	Method, Path string
	Status       int
}

var accessLine = regexp.MustCompile(`\] "([A-Z]+) (\S+) HTTP/[\d.]+" (\d{3}) `)

// Requests returns what the nodes have asked the registry, the oldest request first. It leaves out the requests of Publish.
func (r *Registry) Requests() []RegistryRequest {
	r.bed.t.Helper()
	var requests []RegistryRequest
	for line := range strings.Lines(r.log()) {
		match := accessLine.FindStringSubmatch(line)
		if match == nil || strings.Contains(line, publisherAgent) {
			continue
		}

		status, err := strconv.Atoi(match[3])
		must(r.bed.t, err)
		requests = append(requests, RegistryRequest{Method: match[1], Path: match[2], Status: status})
	}
	return requests
}

// ManifestRequests counts the requests of one method for manifests, except those that were refused for want of a login.
// The image is a tag as in "shop:1", a digest as in "shop@sha256:…", or "shop" for all of its tags and digests.
func (r *Registry) ManifestRequests(method, image string) int {
	r.bed.t.Helper()
	repository, reference, hasDigest := strings.Cut(image, "@")
	if !hasDigest {
		repository, reference, _ = strings.Cut(image, ":")
	}

	count := 0
	for _, request := range r.Requests() {
		asked, isManifest := strings.CutPrefix(request.Path, "/v2/"+repository+"/manifests/")
		isWanted := isManifest && (reference == "" || asked == reference)
		if isWanted && request.Method == method && request.Status != http.StatusUnauthorized {
			count++
		}
	}
	return count
}
