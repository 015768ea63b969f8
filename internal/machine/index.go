package machine

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
)

// Endpoint returns an address with a port in a canonical spelling, so that addresses can be compared.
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
	shared   map[string][]ID   // shared contains, for each cluster, its machines that have several names.
	position map[string]int    // position contains the position of each cluster in the config.
	circle   map[string]string // circle contains, for each cluster, the first cluster of its circle: see Circle.
}

// NewIndex works out which host names in the config are the same machine, and which clusters therefore share machines.
// Its time is linear in the number of names.
func NewIndex(listings []Listing) *Index {
	x := &Index{
		listings: map[string][]Listing{},
		names:    make(map[ID][]Name, len(listings)),
		shared:   map[string][]ID{},
		position: map[string]int{},
		circle:   map[string]string{},
	}

	for _, listing := range listings {
		if _, seen := x.position[listing.Cluster]; !seen {
			x.position[listing.Cluster] = len(x.position)
		}
		x.listings[listing.Cluster] = append(x.listings[listing.Cluster], listing)
		x.names[listing.ID] = append(x.names[listing.ID], listing.Name)
	}

	for _, listing := range listings {
		if len(x.names[listing.ID]) > 1 {
			x.shared[listing.Cluster] = append(x.shared[listing.Cluster], listing.ID)
		}
	}

	visited := map[ID]bool{}
	for _, listing := range listings {
		x.joinCircle(listing.Cluster, listing.Cluster, visited)
	}

	return x
}

// joinCircle groups the clusters that shared machines link, directly or through other clusters. Such a group is a circle, and is named
// after its first cluster. It puts cluster, and all that are linked to it, into the circle of first. A cluster that already has
// a circle keeps it. visited contains the machines whose names were already followed.
func (x *Index) joinCircle(cluster, first string, visited map[ID]bool) {
	if _, hasCircle := x.circle[cluster]; hasCircle {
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

// Sharing returns the other clusters that share a machine with a cluster, in the order of the config.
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

// SharingAmong returns those of a few candidate clusters that share a machine with a cluster, in the order of the config.
// Unlike that of Sharing, its time doesn't depend on how many names the cluster's machines have.
func (x *Index) SharingAmong(cluster string, candidates []string) (others []string) {
	for _, other := range candidates {
		// Clusters in different circles share no machine, not even through other clusters.
		if other == cluster || x.Circle(other) != x.Circle(cluster) {
			continue
		}

		isCommon := func(id ID) bool { return slices.Contains(x.shared[other], id) }
		if slices.ContainsFunc(x.shared[cluster], isCommon) {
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
	for _, listing := range x.listings[cluster] {
		ids = append(ids, listing.ID)
	}
	return SetOf(ids)
}

// SetOf returns a key that is the same for two lists of the same machines, whatever their order and their duplicates.
func SetOf(ids []ID) string {
	sorted := slices.Sorted(slices.Values(ids))
	var key strings.Builder
	for _, id := range slices.Compact(sorted) {
		key.WriteString(string(id) + "\n")
	}
	return key.String()
}

// HostMark begins the stored mark of a plain host. The marks of a cluster are the addresses and host keys by which alsbot recognizes it.
// The mark of a core is only its address, with its bastions.
const HostMark = "host "

// Marked returns the machines that a cluster's marks name. The marks are the stored addresses and host keys by which alsbot recognizes
// the cluster. An address may be followed by a space and its bastions. Host keys are skipped.
func Marked(marks []string) (ids []ID) {
	for i, mark := range marks {
		if id, isHost := strings.CutPrefix(mark, HostMark); isHost {
			ids = append(ids, ID(id))
			continue
		}

		// The first mark is always an address. Any other mark is an address if it has a port, and isn't the fingerprint of a host key.
		address, bastions, _ := strings.Cut(mark, " ")
		looksLikeAddress := strings.Contains(address, ":") && !strings.HasPrefix(address, "SHA256:")
		if i == 0 || looksLikeAddress {
			ids = append(ids, IDOf(address, bastions))
		}
	}

	return ids
}

// MaxHosts is how many hosts one roll may work on.
const MaxHosts = 1000

// Find resolves a host name that appears in the config of the cluster from. typed is "host" or "host@cluster". If from has a node of
// this name itself, only that node is returned. Otherwise each machine of that name is returned once, under the name that from has
// for it, if there is one. Every ALS cluster has a node "core", so that of another cluster is found only as "core@cluster".
func (x *Index) Find(from, typed string) (names []Name) {
	node, typedCluster, isQualified := strings.Cut(typed, "@")
	isBareCore := node == "core" && !isQualified

	var ids []ID
	for _, cluster := range slices.Sorted(maps.Keys(x.listings)) {
		if isQualified && cluster != typedCluster {
			continue
		}

		for _, listing := range x.listings[cluster] {
			if listing.Node != node {
				continue
			}
			if cluster == from {
				return []Name{listing.Name}
			}
			if !isBareCore && !slices.Contains(ids, listing.ID) {
				ids = append(ids, listing.ID)
				names = append(names, x.nameIn(from, listing))
			}
		}
	}

	return names
}

// nameIn returns the name that a cluster has for the machine of a listing. If the cluster has none, it returns the listing's name.
func (x *Index) nameIn(cluster string, listing Listing) Name {
	for _, name := range x.names[listing.ID] {
		if name.Cluster == cluster {
			return name
		}
	}
	return listing.Name
}

// ShareMark reports whether two lists of marks, the addresses and host keys by which alsbot recognizes a cluster, may stand for the
// same cluster. They do if they have a mark in common, or if one is empty.
func ShareMark(a, b []string) bool {
	if len(a) == 0 || len(b) == 0 {
		return true
	}
	return slices.ContainsFunc(a, func(mark string) bool { return slices.Contains(b, mark) })
}
