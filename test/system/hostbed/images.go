package hostbed

import (
	_ "embed"
	"os/exec"
	"strings"
)

var (
	//go:embed image_files.sh
	imageFilesScript string
	//go:embed image_import.sh
	imageImportScript string
	//go:embed image_entrypoint.sh
	imageEntrypoint string
)

// BuildImage gives a node of NewContainers the image of a database server, which behaves like the official one of that name.
// postgres:15 and mariadb:10.11 have Debian's servers. Other versions of postgres, and mysql, have conda-forge's.
func (n *Node) BuildImage(image string) {
	t := n.bed.t
	t.Helper()
	product, version, _ := strings.Cut(image, ":")
	var files, programs string
	switch {
	case image == "postgres:15":
		programs = "/usr/lib/postgresql/15/bin"
		files = "/usr/lib/postgresql /usr/share/postgresql /usr/share/zoneinfo/Etc /usr/share/zoneinfo/UTC"
	case image == "mariadb:10.11":
		programs = "/usr/sbin"
		files = "/usr/sbin/mariadbd /usr/bin/mariadb /usr/bin/mariadb-dump /usr/bin/mariadb-admin /usr/bin/mariadb-install-db " +
			"/usr/bin/my_print_defaults /usr/bin/resolveip /usr/share/mysql /usr/lib/mysql/plugin"
	case product == "postgres":
		n.AddPrograms("postgresql"+version, "postgresql="+version)
		programs = "/opt/postgresql" + version + "/bin"
	default:
		n.AddPrograms("mysql"+version, "mysql-server="+version, "mysql-client="+version)
		programs = "/opt/mysql" + version + "/bin"
	}
	root := debianRoot(t, "databases", "bookworm", strings.Fields(systemdPackages+databasePackages))
	archive, err := exec.CommandContext(t.Context(), "chroot", root, "sh", "-c", imageFilesScript, "files", files).Output()
	must(t, err)
	_, err = n.feed(archive, imageImportScript, image, programs, imageEntrypoint)
	must(t, err)
}

// StartDatabase starts a container, with further arguments of "docker run" as a shell reads them. It returns when the server runs.
func (n *Node) StartDatabase(name, arguments string) {
	n.bed.t.Helper()
	n.Run(`docker run -d --name "$1" `+arguments, name)
	n.AwaitDatabase(name)
}

// AwaitDatabase returns when the server in a container has begun to accept connections on its port.
func (n *Node) AwaitDatabase(name string) {
	n.bed.t.Helper()
	n.Run(`until docker logs "$1" 2>&1 | tac | sed '/^entrypoint: /q' | tac | sed -n '/^entrypoint: serving/,$p' |
			grep -q 'ready to accept conn\|d: ready for conn' && docker exec "$1" grep -q ' 0A ' /proc/net/tcp /proc/net/tcp6; do
		[ "$(docker inspect -f '{{.State.Running}}' "$1")" = true ] || { docker logs "$1"; exit 1; }
		sleep 0.3
	done`, name)
}
