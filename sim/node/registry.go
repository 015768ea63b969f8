package node

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"
)

// This file has the registry of a cluster, and the requests with which Docker's daemon reaches it.

// Image is one version of an image. Its digest follows from its tag and its version, so it is the same in all clusters.
type Image struct {
	Tag     string `json:"tag"`
	Version string `json:"version"`
	// Crashes makes the program end at each start, after any migration.
	Crashes bool `json:"crashes,omitempty"`
	// Schema is the format of the program's data. The program migrates data with a lower number, and refuses data with a higher one.
	Schema int `json:"schema,omitempty"`
	// Created is when the image was built. The default is the time of its publication.
	Created time.Time `json:"created"`
}

// Digest returns the digest by which the registry knows the image.
func (img Image) Digest() string { return "sha256:" + hashOf("manifest", img.Tag, img.Version) }

func (img Image) id() string { return "sha256:" + hashOf("config", img.Tag, img.Version) }

// reference returns the name with which the image is pulled by its digest.
func (img Image) reference() string { return repositoryOf(img.Tag) + "@" + img.Digest() }

// repositoryOf returns a name without the part from its last colon on.
func repositoryOf(tag string) string {
	repository, _, _ := strings.CutLast(tag, ":")
	return repository
}

// PublishImage moves a tag of the cluster's registry to a new image. The earlier images can still be pulled by their digests.
func (c *Cluster) PublishImage(img Image) error {
	img.Created = cmp.Or(img.Created, clock().UTC())
	return c.disk.update(func(s *State) { s.Registry = append(s.Registry, img) })
}

// latestImage returns the image that a tag names in the registry.
func (s *State) latestImage(tag string) (Image, bool) {
	for _, img := range slices.Backward(s.Registry) {
		if img.Tag == tag {
			return img, true
		}
	}
	return Image{}, false
}

const registryLedger = "registry.jsonl"

// RegistryRequests returns the requests to the registry that begin with these words, including those that it has refused.
// A request is "ask TAG" or "pull REPOSITORY@DIGEST".
func (c *Cluster) RegistryRequests(words ...string) ([]Call, error) {
	all, err := calls(c.disk, registryLedger)
	return beginning(all, words), err
}

// daemonSocket is Perl that connects a program to `docker system dial-stdio` in the place of Docker's socket. Nothing can listen on
// that socket, because a listener would keep the simulated time of package direct from passing.
const daemonSocket = `; sub IO::Socket::UNIX::new {
  socketpair my $ours, my $theirs, Socket::AF_UNIX(), Socket::SOCK_STREAM(), 0 or return;
  unless (fork // return) { open STDIN, "<&", $theirs; open STDOUT, ">&", $theirs; exec qw(docker system dial-stdio) or exit 1 }
  $ours->autoflush;
  $ours;
}`

// serveRequest answers one request to the daemon's API.
func (t *tool) serveRequest() error {
	lines := bufio.NewScanner(t.stdin)
	lines.Scan()
	var method, target string
	if _, err := fmt.Sscan(lines.Text(), &method, &target); err != nil {
		return err
	}
	// An unread header would make the kernel reset the connection.
	for hasHeader := true; hasHeader; {
		hasHeader = lines.Scan() && lines.Text() != ""
	}

	status, answer, err := t.answerRequest(method, target)
	if err != nil {
		return err
	}

	t.say("HTTP/1.0 %d Simulated\r\nContent-Type: application/json\r\n\r\n", status)
	return json.NewEncoder(t.stdout).Encode(answer)
}

func (t *tool) answerRequest(method, target string) (status int, answer fields, err error) {
	path, query, _ := strings.Cut(target, "?")
	tag, isQuestion := strings.CutPrefix(strings.TrimSuffix(path, "/json"), "/distribution/")

	var request []string
	switch {
	case method == "GET" && path == "/info":
		return 200, t.dockerInfo(), nil
	case method == "GET" && path == "/version":
		return 200, fields{"Arch": architecture}, nil
	case method == "GET" && isQuestion:
		request = []string{"ask", tag}
	case method == "POST" && path == "/images/create":
		values, _ := url.ParseQuery(query) // A damaged query names no image.
		request = []string{"pull", values.Get("fromImage") + "@" + values.Get("tag")}
	case method == "GET":
		status, answer = t.inspectObject(path)
		return status, answer, nil
	default:
		return 404, fields{"message": "page not found"}, nil
	}

	if err := record(t.disk, registryLedger, Call{Node: t.node, Argv: request, PID: t.pid}); err != nil {
		return 0, nil, err
	}

	switch t.value("registry") {
	case "denied":
		return 401, fields{"message": "unauthorized: authentication required"}, nil
	case "limit":
		return 500, fields{"message": "toomanyrequests: You have reached your pull rate limit."}, nil
	case "down":
		return 500, fields{"message": "dial tcp 192.0.2.1:443: connect: connection refused"}, nil
	}

	if img, isKnown := t.s.latestImage(tag); isQuestion && isKnown {
		return 200, fields{"Descriptor": fields{"digest": img.Digest()}}, nil
	}
	for _, img := range t.s.Registry {
		if !isQuestion && img.reference() == request[1] {
			err := t.changeDocker(func(d *Docker) error { d.Images[img.id()] = img; return nil })
			return 200, fields{"status": "Status: Downloaded newer image for " + request[1]}, err
		}
	}
	return 404, fields{"message": "manifest unknown"}, nil
}

// inspectObject answers a request for /containers/NAME/json or /images/NAME/json.
func (t *tool) inspectObject(path string) (status int, answer fields) {
	d := t.machine().Docker
	kind, name, _ := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(path, "/"), "/json"), "/")

	err := errUnsimulated
	switch kind {
	case "containers":
		err = d.eachContainer([]string{name}, func(ctr *Container) error { answer = t.containerFields(*ctr); return nil })
	case "images":
		err = d.eachImage([]string{name}, func(_ string, img Image) error { answer = imageFields(img); return nil })
	}

	if err != nil {
		return 404, fields{"message": err.Error()}
	}
	return 200, answer
}
