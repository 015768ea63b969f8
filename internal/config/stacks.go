package config

import "path"

// Stacks limits what `stacks update` does on a cluster's hosts.
type Stacks struct {
	// Exclude contains patterns of stacks, services and images, as path.Match reads them.
	Exclude []string `koanf:"exclude" json:",omitempty"`
}

// stackExclusionForm matches names with slashes between them. A folder or a URL would exclude nothing, and nobody would notice.
var stackExclusionForm = form(`^[\w.:*?\[\]^-]+(/[\w.:*?\[\]^-]+)*$`)

// check checks the section `stacks` at key.
func (s Stacks) check(r *report, key string) {
	for i, pattern := range s.Exclude {
		_, err := path.Match(pattern, "")
		if err != nil || !stackExclusionForm().MatchString(pattern) {
			r.add(at(key+".exclude", i), `%s names no stack, service or image: write it like shop, shop/db or "postgres:*"`, shown(pattern))
		}
	}
}
