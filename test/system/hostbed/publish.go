package hostbed

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"
)

// Image is one version of an application on busybox. The same fields always give the same digest.
type Image struct {
	// Version is in the variable APP_VERSION, in what the program serves, and in the label org.opencontainers.image.version.
	Version string
	// NoLabel leaves out that label.
	NoLabel bool
	// Created is the time of the build. The default is the start of 2020.
	Created time.Time
	// Script is the program, which runs with sh -e. It may call the function serve, which is all that the default does.
	// serve adds the version to /data/starts, serves it over HTTP on port 8080, and exits at once on SIGTERM.
	Script string
	// Volumes has the paths that the image declares as volumes, and Env has further variables, such as "PG_MAJOR=16".
	Volumes, Env []string
	// ExtraMiB is the size of a further layer, which can't be compressed and differs between versions.
	ExtraMiB int
	// OtherArchitecture makes the tag an index with a second architecture, whose image has this version.
	// If only this field changes, the index gets a new digest and the nodes' own image stays the same.
	OtherArchitecture string
}

// serveFunction begins the program of every image. The first process of a container ignores SIGTERM unless it has a trap.
const serveFunction = `trap 'exit 0' TERM INT
serve() {
	echo "$APP_VERSION" >>/data/starts
	httpd -f -p 8080 -h /www &
	wait $!
}
`

const (
	publisherAgent = "hostbed-publisher"

	indexType    = "application/vnd.oci.image.index.v1+json"
	manifestType = "application/vnd.oci.image.manifest.v1+json"
	configType   = "application/vnd.oci.image.config.v1+json"
	layerType    = "application/vnd.oci.image.layer.v1.tar+gzip"
)

// object is an object of JSON.
type object = map[string]any

// blob is a layer, a config, a manifest or an index.
type blob struct {
	mediaType string
	content   []byte
	diffID    string // diffID is the digest of a layer before its compression.
}

func (b blob) digest() string { return digestOf(b.content) }

func (b blob) descriptor() object {
	return object{"mediaType": b.mediaType, "digest": b.digest(), "size": len(b.content)}
}

func digestOf(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

// Publish pushes an image under a name such as "shop:1", and returns the digest that this tag now has. No node's Docker takes part.
func (r *Registry) Publish(name string, image Image) string {
	t := r.bed.t
	t.Helper()
	repository, tag, _ := strings.Cut(name, ":")

	tagged := r.pushImage(repository, image, runtime.GOARCH)
	if image.OtherArchitecture != "" {
		const otherArchitecture = "s390x"
		own := tagged.descriptor()
		own["platform"] = object{"os": "linux", "architecture": runtime.GOARCH}
		other := r.pushImage(repository, Image{Version: image.OtherArchitecture}, otherArchitecture).descriptor()
		other["platform"] = object{"os": "linux", "architecture": otherArchitecture}
		tagged = jsonBlob(t, indexType, object{"schemaVersion": 2, "mediaType": indexType, "manifests": []object{own, other}})
	}

	r.pushManifest(repository, cmp.Or(tag, "latest"), tagged)
	return tagged.digest()
}

// pushImage pushes the image of one architecture without a tag, and returns its manifest.
func (r *Registry) pushImage(repository string, image Image, architecture string) blob {
	t := r.bed.t
	t.Helper()
	var descriptors []object
	var diffIDs []string
	for _, layer := range append([]blob{r.base}, image.layers(t)...) {
		r.pushBlob(repository, layer)
		descriptors = append(descriptors, layer.descriptor())
		diffIDs = append(diffIDs, layer.diffID)
	}

	config := jsonBlob(t, configType, object{
		"os":           "linux",
		"architecture": architecture,
		"created":      cmp.Or(image.Created, time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)).UTC(),
		"config":       image.containerConfig(),
		"rootfs":       object{"type": "layers", "diff_ids": diffIDs},
	})
	r.pushBlob(repository, config)

	manifest := jsonBlob(t, manifestType,
		object{"schemaVersion": 2, "mediaType": manifestType, "config": config.descriptor(), "layers": descriptors})
	r.pushManifest(repository, manifest.digest(), manifest)
	return manifest
}

func (image Image) containerConfig() object {
	config := object{
		"Cmd": []string{"/bin/sh", "-e", "/app.sh"},
		"Env": append([]string{"PATH=/bin", versionVariable + image.Version}, image.Env...),
	}
	if !image.NoLabel {
		config["Labels"] = object{"org.opencontainers.image.version": image.Version}
	}

	if len(image.Volumes) > 0 {
		volumes := object{}
		for _, path := range image.Volumes {
			volumes[path] = object{}
		}
		config["Volumes"] = volumes
	}
	return config
}

// layers returns what the image adds to the base layer.
func (image Image) layers(t testing.TB) []blob {
	t.Helper()
	layers := []blob{layerOf(t,
		layerFile{name: "app.sh", mode: 0o644, content: []byte(serveFunction + cmp.Or(image.Script, "serve") + "\n")},
		layerFile{name: "www/", mode: 0o755},
		layerFile{name: "www/index.html", mode: 0o644, content: []byte(image.Version + "\n")},
	)}
	if image.ExtraMiB == 0 {
		return layers
	}

	noise := make([]byte, image.ExtraMiB<<20)
	_, _ = rand.NewChaCha8(sha256.Sum256([]byte(image.Version))).Read(noise) // It never fails.
	return append(layers, layerOf(t, layerFile{name: "extra", mode: 0o644, content: noise}))
}

// baseLayer returns a layer with a node's static busybox, and with the folders that every user of a container may write to.
func baseLayer(n *Node) blob {
	t := n.bed.t
	t.Helper()
	busybox, err := n.current().command(t.Context(), "cat", "/bin/busybox").Output()
	must(t, err)

	files := []layerFile{
		{name: "data/", mode: 0o777},
		{name: "tmp/", mode: 0o1777},
		{name: "bin/", mode: 0o755},
		{name: "bin/busybox", mode: 0o755, content: busybox},
	}
	for name := range strings.FieldsSeq(n.Run("busybox --list | grep -vx busybox")) {
		files = append(files, layerFile{name: "bin/" + name, mode: 0o777, link: "busybox"})
	}
	return layerOf(t, files...)
}

// layerFile is a file or a symbolic link. It is a folder if its name ends with a slash.
type layerFile struct {
	name, link string
	mode       int64
	content    []byte
}

func layerOf(t testing.TB, files ...layerFile) blob {
	t.Helper()
	var plain bytes.Buffer
	archive := tar.NewWriter(&plain)
	for _, file := range files {
		header := &tar.Header{Name: file.name, Linkname: file.link, Mode: file.mode, Size: int64(len(file.content))}
		if file.link != "" {
			header.Typeflag = tar.TypeSymlink
		}
		must(t, archive.WriteHeader(header))

		_, err := archive.Write(file.content)
		must(t, err)
	}
	must(t, archive.Close())

	var compressed bytes.Buffer
	compressor, err := gzip.NewWriterLevel(&compressed, gzip.BestSpeed)
	must(t, err)
	_, err = compressor.Write(plain.Bytes())
	must(t, err)
	must(t, compressor.Close())

	return blob{mediaType: layerType, content: compressed.Bytes(), diffID: digestOf(plain.Bytes())}
}

func jsonBlob(t testing.TB, mediaType string, value object) blob {
	t.Helper()
	content, err := json.Marshal(value)
	must(t, err)
	return blob{mediaType: mediaType, content: content}
}

func (r *Registry) pushBlob(repository string, b blob) {
	r.bed.t.Helper()
	upload := r.send(http.MethodPost, "http://"+r.Address+"/v2/"+repository+"/blobs/uploads/", "", nil).Get("Location")
	r.send(http.MethodPut, upload+"&digest="+b.digest(), "application/octet-stream", b.content)
}

func (r *Registry) pushManifest(repository, reference string, b blob) {
	r.bed.t.Helper()
	r.send(http.MethodPut, "http://"+r.Address+"/v2/"+repository+"/manifests/"+reference, b.mediaType, b.content)
}

// send makes a request that has to succeed, and returns the header of the response.
func (r *Registry) send(method, url, mediaType string, body []byte) http.Header {
	t := r.bed.t
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body))
	must(t, err)
	request.Header.Set("Content-Type", mediaType)
	request.Header.Set("User-Agent", publisherAgent)
	request.SetBasicAuth(RegistryUser, RegistryPassword)

	response, err := r.client.Do(request)
	must(t, err)
	defer response.Body.Close()

	answer, err := io.ReadAll(response.Body)
	must(t, err)
	if response.StatusCode >= http.StatusMultipleChoices {
		t.Fatalf("the registry answers %s %s with %s: %s", method, url, response.Status, answer)
	}
	return response.Header
}
