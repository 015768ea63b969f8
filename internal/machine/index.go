package machine

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// Endpoint returns an address with a port in one spelling, so that addresses can be compared.
func Endpoint(address string) string {
	colon := strings.LastIndexByte(address, ':')
	if colon < 0 {
		return address
	}

	host := strings.Trim(address[:colon], "[]")
	port := strings.TrimLeft(address[colon+1:], "0")
	if ip, err := netip.ParseAddr(host); err == nil {
		host = ip.Unmap().String()
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}

	return strings.ToLower(host) + ":" + port
}

// IDOf returns the ID of the machine at an address. Behind other bastions, the same address is another machine.
func IDOf(address, bastions string) ID {
	return ID(strings.TrimSpace(Endpoint(address) + " " + bastions))
}

// Listing says which machine a name in the config stands for.
type Listing struct {
	Name
	ID ID
}

// Index says which names of a config are one machine. It never changes, and callers must not change what it returns.
type Index struct {
	listings map[string][]Listing // The key is a cluster.
	names    map[ID][]Name
	shared   map[string][]ID // shared has the machines of each cluster that have several names.
	position map[string]int  // position has each cluster's place in the config.
	circle   map[string]string
}

// NewIndex resolves the names of a config, in a time that is linear in their number.
func NewIndex(all []Listing) *Index {
	x := &Index{
		listings: map[string][]Listing{}, names: make(map[ID][]Name, len(all)), shared: map[string][]ID{},
		position: map[string]int{}, circle: map[string]string{},
	}

	for _, one := range all {
		if _, seen := x.position[one.Cluster]; !seen {
			x.position[one.Cluster] = len(x.position)
		}
		x.listings[one.Cluster] = append(x.listings[one.Cluster], one)
		x.names[one.ID] = append(x.names[one.ID], one.Name)
	}

	for _, one := range all {
		if len(x.names[one.ID]) > 1 {
			x.shared[one.Cluster] = append(x.shared[one.Cluster], one.ID)
		}
	}

	visited := map[ID]bool{}
	for _, one := range all {
		x.joinCircle(one.Cluster, one.Cluster, visited)
	}

	return x
}

// joinCircle puts a cluster, and all that are linked with it, into the circle of first. A cluster that has a circle keeps it.
func (x *Index) joinCircle(cluster, first string, visited map[ID]bool) {
	if _, has := x.circle[cluster]; has {
		return
	}

	x.circle[cluster] = first
	for _, id := range x.shared[cluster] {
		if visited[id] {
			continue
		}
		visited[id] = true
		for _, name := range x.names[id] {
			x.joinCircle(name.Cluster, first, visited)
		}
	}
}

// Of returns the core or the plain hosts of a cluster, in the order of the config.
func (x *Index) Of(cluster string) []Listing { return x.listings[cluster] }

// Names returns all names of a machine, in the order of the config.
func (x *Index) Names(id ID) []Name { return x.names[id] }

// IDs returns the machine that each name stands for.
func (x *Index) IDs() map[Name]ID {
	ids := map[Name]ID{}
	for id, names := range x.names {
		for _, name := range names {
			ids[name] = id
		}
	}
	return ids
}

// Sharing returns the other clusters that have a machine of a cluster, in the order of the config.
func (x *Index) Sharing(cluster string) (others []string) {
	seen := map[string]bool{cluster: true}
	for _, id := range x.shared[cluster] {
		for _, name := range x.names[id] {
			if !seen[name.Cluster] {
				seen[name.Cluster] = true
				others = append(others, name.Cluster)
			}
		}
	}

	slices.SortFunc(others, func(a, b string) int { return x.position[a] - x.position[b] })
	return others
}

// SharingAmong is Sharing for a few candidates. Its time doesn't depend on how many names the cluster's machines have.
func (x *Index) SharingAmong(cluster string, candidates []string) (others []string) {
	for _, other := range candidates {
		isCommon := func(id ID) bool { return slices.Contains(x.shared[other], id) }
		if other != cluster && x.Circle(other) == x.Circle(cluster) && slices.ContainsFunc(x.shared[cluster], isCommon) {
			others = append(others, other)
		}
	}
	slices.SortFunc(others, func(a, b string) int { return x.position[a] - x.position[b] })
	return slices.Compact(others)
}

// Circle returns a key that is the same for all clusters which shared machines link, directly or through other clusters.
// The order of changes matters only within a circle.
func (x *Index) Circle(cluster string) string {
	if first, known := x.circle[cluster]; known {
		return first
	}
	return cluster
}

// Set returns a key that is the same for two clusters if they have exactly the same machines.
func (x *Index) Set(cluster string) string {
	var ids []ID
	for _, one := range x.listings[cluster] {
		ids = append(ids, one.ID)
	}
	return SetOf(ids)
}

// SetOf returns the key that Index.Set has for a cluster of these machines.
func SetOf(ids []ID) string {
	var key strings.Builder
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		key.WriteString(string(id) + "\n")
	}
	return key.String()
}

// HostMark begins the stored mark of a plain host. The mark of a core is only its address, with its bastions.
const HostMark = "host "

// Marked returns the machines that the stored marks of a cluster name. It skips the marks that aren't addresses, such as host keys.
func Marked(marks []string) (ids []ID) {
	for i, mark := range marks {
		if id, isHost := strings.CutPrefix(mark, HostMark); isHost {
			ids = append(ids, ID(id))
			continue
		}
		address, bastions, _ := strings.Cut(mark, " ")
		if i == 0 || strings.Contains(address, ":") && !strings.HasPrefix(address, "SHA256:") {
			ids = append(ids, IDOf(address, bastions))
		}
	}

	return ids
}

// MaxHosts is how many hosts one roll may work on.
const MaxHosts = 1000

// Find returns the machines that a cluster's config means by "host" or "host@cluster". A name of the cluster's own hides all others.
// Each machine is returned once, under the name that the cluster has for it, if it has one. The core of another cluster is found
// only as "core@cluster".
func (x *Index) Find(from, typed string) (found []Name) {
	node, cluster, qualified := strings.Cut(typed, "@")
	var ids []ID
	for _, name := range slices.Sorted(maps.Keys(x.listings)) {
		for _, one := range x.listings[name] {
			switch {
			case one.Node != node, qualified && name != cluster:
			case name == from:
				return []Name{one.Name}
			case (qualified || node != "core") && !slices.Contains(ids, one.ID):
				ids = append(ids, one.ID)
				own := slices.IndexFunc(x.names[one.ID], func(other Name) bool { return other.Cluster == from })
				if own >= 0 {
					one.Name = x.names[one.ID][own]
				}
				found = append(found, one.Name)
			}
		}
	}

	return found
}

// ShareMark reports whether two lists of marks may stand for one cluster: they have an address or a host key in common, or one is empty.
func ShareMark(a, b []string) bool {
	return len(a) == 0 || len(b) == 0 || slices.ContainsFunc(a, func(mark string) bool { return slices.Contains(b, mark) })
}
