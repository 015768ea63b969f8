package hostbed

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
)

//go:embed clients.sh
var clientsScript string

// Clients is another host, whose programs read the data of a server in use. It has a network of its own, with two links to that server
// and no other. The server has 192.0.2.1 on its LAN, and 198.51.100.1 on its VPN.
type Clients struct {
	host *namespaces
}

// client is a command that prints some data.
type client struct{ name, command, data string }

const (
	curl = "curl -fsSL -m 10 --connect-to :80:192.0.2.1:80 "
	psql = "PGCONNECT_TIMEOUT=10 psql -U postgres -Atc 'table orders' -h "
)

var allClients = []client{
	{"shop", "for page in 1 2 3 4; do " + curl + "http://" + Shop + "/; done", "okokokok"},
	{"app", curl + "http://" + App + "/", "ok"},
	{"database", psql + "192.0.2.1", "ordered"},
	{"database-by-vpn", psql + "198.51.100.1", "ordered"},
	{"redis-by-vpn", "timeout 10 redis-cli -h 198.51.100.1 get session", "open"},
	{"files", curl + "http://192.0.2.1:8081/", "shared"},
	{"intranet", curl + "http://198.51.100.1:8082/", "internal"},
	{"agent", curl + "http://192.0.2.1:8083/", "OK"},
	{"ledger", curl + "http://192.0.2.1:8085/", "booked"},
	{"prices", curl + "http://192.0.2.1:8086/", "prices"},
}

// Prices returns a version of the package python3-prices. A service without a package runs its module, and names the version in a header.
func Prices(version string) Package {
	code := fmt.Sprintf("def app(environ, respond):\n    respond('200 OK', [('Version', %q)])\n    return [b'prices']\n", version)
	return Package{Name: "python3-prices", Version: version, Contents: map[string]string{"/usr/lib/python3/dist-packages/prices.py": code}}
}

// linkClients runs in the clients' namespaces. Its arguments are the root with their programs, and the server's network.
const linkClients = `
	mount --make-rprivate /
	mount --bind -o ro "$1" /mnt
	ip link add lan0 type veth peer name lan0 netns "$2"
	ip link add vpn0 type veth peer name vpn0 netns "$2"
	ip address add 192.0.2.2/24 dev lan0
	ip address add 198.51.100.2/24 dev vpn0
	ip link set lan0 up
	ip link set vpn0 up`

// AddClients gives a node of NewInUse a VPN, a share, containers and some more services, and returns their clients.
func (n *Node) AddClients() *Clients {
	t := n.bed.t
	t.Helper()

	host, err := hold(exec.CommandContext(context.Background(), "unshare", "-mn", "sh", "-c", "echo $$; exec cat"), "net")
	must(t, err)
	t.Cleanup(host.end)

	network := fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), n.disk.handles["net"].Fd())
	_, err = host.run(nil, linkClients, inUseRoot(t), network)
	must(t, err)
	n.Run("ip address add 192.0.2.1/24 dev lan0; ip link set lan0 up; ip link set vpn0 up")

	n.bed.Install(Prices("1"))
	n.Run(clientsScript)

	return &Clients{host: host}
}

// Failing returns the clients that don't get their data, each with what it got.
func (c *Clients) Failing() map[string]string {
	failing := map[string]string{}
	for _, one := range allClients {
		if got, _ := c.Try(one.command); got != one.data { // The output says what has failed.
			failing[one.name] = got
		}
	}

	return failing
}

// Try runs a script on the clients' host.
func (c *Clients) Try(script string) (string, error) {
	return c.host.run(nil, `exec chroot /mnt sh -ec "$1"`, script)
}
