package hostbed

import (
	"encoding/json"
	"slices"
	"strings"
)

// versionVariable begins the variable that contains the version of an Image.
const versionVariable = "APP_VERSION="

// UseContainerdStore makes a node's Docker keep its images in containerd. It needs Debian 13, and hides the images that Docker had.
func (n *Node) UseContainerdStore() {
	n.bed.t.Helper()
	// The node's disk is an overlay already, so the snapshots are plain copies.
	n.Write("/etc/docker/daemon.json", `{"storage-driver": "native", "ip-forward": false, "features": {"containerd-snapshotter": true}}`)
	n.Run(`systemctl restart docker.service; docker info | grep io.containerd.snapshotter`)
}

// addDockerUser makes an account that may use Docker, unless it is root's. The account may exist.
func (n *Node) addDockerUser(user string) {
	n.bed.t.Helper()
	n.Run(`[ "$1" != root ] || exit 0; id "$1" || useradd --create-home "$1"; usermod -aG docker "$1"`, user)
}

// LogIn runs `docker login` for a private registry, as root or as an ordinary user. It makes that user's account if there is none.
func (n *Node) LogIn(user string, r *Registry) {
	n.bed.t.Helper()
	n.addDockerUser(user)
	_, err := n.feed([]byte(RegistryPassword), `runuser -u "$1" -- docker login -u "$2" --password-stdin "$3"`, user, RegistryUser, r.Address)
	must(n.bed.t, err)
}

// Stack is a project of Docker Compose in a folder of /srv.
type Stack struct {
	Name, Dir, Owner string

	node *Node
}

// WriteStack writes /srv/NAME/compose.yaml, and starts nothing. The owner is root, or an ordinary user whose account it makes.
func (n *Node) WriteStack(owner, name, compose string) Stack {
	n.bed.t.Helper()
	s := Stack{Name: name, Dir: "/srv/" + name, Owner: owner, node: n}
	n.addDockerUser(owner)
	n.Write(s.Dir+"/compose.yaml", compose)
	n.Run(`chown "$1:" "$2" "$2/compose.yaml"`, owner, s.Dir)
	return s
}

// StartStack is WriteStack followed by `docker compose up -d`.
func (n *Node) StartStack(owner, name, compose string) Stack {
	n.bed.t.Helper()
	s := n.WriteStack(owner, name, compose)
	s.Compose("up", "-d")
	return s
}

// TryCompose runs `docker compose` as the stack's owner and in its folder. It returns both outputs.
func (s Stack) TryCompose(args ...string) (string, error) {
	const script = `cd "$1"; owner=$2; shift 2; runuser -u "$owner" -- docker compose "$@"`
	return s.node.Try(script, append([]string{s.Dir, s.Owner}, args...)...)
}

// Compose is TryCompose for a command that has to succeed.
func (s Stack) Compose(args ...string) string {
	s.node.bed.t.Helper()
	output, err := s.TryCompose(args...)
	must(s.node.bed.t, err)
	return output
}

// Container is what Docker says about the container of a service.
type Container struct {
	ID string
	// Image is the name with which the container was created, and ImageID is the image that it runs.
	Image, ImageID string
	// Digests has the digests under which Docker knows that image. One image can be in several indexes.
	Digests []string
	// Version is that of the published Image.
	Version string
	// State is a word such as "running", "restarting" or "exited".
	State    string
	Restarts int
}

// Runs reports whether the container is running the image with a digest.
func (c Container) Runs(digest string) bool {
	return c.State == "running" && slices.Contains(c.Digests, digest)
}

// Container returns the only container of a service, even if it has stopped. Without one, it returns the zero value.
func (s Stack) Container(service string) Container {
	n := s.node
	t := n.bed.t
	t.Helper()
	ids := strings.Fields(n.Run(`docker ps -aq -f "label=$1.project=$2" -f "label=$1.service=$3" -f "label=$1.oneoff=False"`,
		"com.docker.compose", s.Name, service))
	if len(ids) == 0 {
		return Container{}
	}
	if len(ids) > 1 {
		t.Fatalf("the service %s of %s has %d containers on %s", service, s.Name, len(ids), n.Name)
	}

	var inspected struct {
		ID, Image    string
		RestartCount int
		State        struct{ Status string }
		Config       struct {
			Image string
			Env   []string
		}
	}
	must(t, json.Unmarshal([]byte(n.Run(`docker container inspect -f '{{json .}}' "$1"`, ids[0])), &inspected))

	c := Container{ID: inspected.ID, Image: inspected.Config.Image, ImageID: inspected.Image, Digests: n.digestsOf(inspected.Image),
		State: inspected.State.Status, Restarts: inspected.RestartCount}
	for _, variable := range inspected.Config.Env {
		if version, ok := strings.CutPrefix(variable, versionVariable); ok {
			c.Version = version
		}
	}
	return c
}

// digestsOf returns the digests of an image. In containerd's store the ID is the digest, and Docker may have forgotten the image.
func (n *Node) digestsOf(imageID string) []string {
	n.bed.t.Helper()
	return strings.Fields(n.Run(`
		if grep -q containerd-snapshotter /etc/docker/daemon.json; then echo "$1"; exit; fi
		names=$(docker image inspect -f '{{range .RepoDigests}}{{println .}}{{end}}' "$1")
		echo "$names" | cut -d @ -f 2 | sort -u`, imageID))
}

// Served returns what a service answers on its port 8080, which is the version of its Image. It tries for at least 30 seconds.
func (s Stack) Served(service string) (string, error) {
	s.node.bed.t.Helper()
	return s.node.Try(`for try in $(seq 100); do
			docker exec "$1" wget -qO- http://127.0.0.1:8080/ 2>/dev/null && exit
			sleep 0.3
		done
		echo "nothing answers in $1"; exit 1`, s.Container(service).ID)
}

// Images returns the sorted lines "REPOSITORY:TAG ID" of the images in a node's Docker. What an image lacks is "<none>".
func (n *Node) Images() []string {
	n.bed.t.Helper()
	listed := n.Run(`docker image ls -a --no-trunc --format '{{.Repository}}:{{.Tag}} {{.ID}}'`)
	if listed == "" {
		return nil
	}
	return slices.Sorted(strings.SplitSeq(listed, "\n"))
}
