package archives

import (
	"cmp"
	"slices"
	"strings"

	"alsbot/internal/model"
)

// IDParam is the parameter of the operations that take the ID of a backup.
var IDParam = []model.Param{{Name: "ID", Kind: model.KindName, Names: model.NamesBackup,
	Help: "`latest`, or the ID of a backup, as `backups` shows it"}}

// Family is the family of the operations that export and import data.
const Family = "data"

// KatoData returns the kato command lines that people may type in place of the export or import with this name.
func KatoData(name string) []string {
	name = strings.NewReplacer(" cluster", " --cluster", " node", " --only-this-node").Replace(name)
	return []string{"data " + name, name}
}

// ContentFlags returns kato's flags that choose the contents of an export, such as --mysql and --exclude-redis. Each flag gets a readable
// label, such as "MySQL".
func ContentFlags() []model.Flag {
	var flags []model.Flag
	toLabel := strings.NewReplacer("exclude-", "", "mongodb", "MongoDB", "db", "database", "aok", "sign-in (AOK)", "rest", "REST",
		"mysql", "MySQL", "postgresql", "PostgreSQL", "rabbit3", "RabbitMQ 3", "rabbit", "RabbitMQ", "-", " ")
	add := func(group, help string, names ...string) {
		for _, name := range names {
			flags = append(flags, model.Flag{Name: name, Label: toLabel.Replace(name), Group: group, Help: help})
		}
	}

	contents := []string{"droplets", "packages", "resources", "license", "db-encryption-key", "main-db", "aok-db", "aok-config",
		"helion-rest-db", "stackato-rest-db", "filesystem", "harbor", "mysql", "postgresql", "mongodb", "memcached", "redis",
		"rabbit", "rabbit3"}
	var exclude []string
	for _, name := range contents {
		exclude = append(exclude, "exclude-"+name)
	}
	for _, service := range []string{"harbor", "mysql", "postgresql", "mongodb", "memcached", "redis", "rabbit", "rabbit3"} {
		exclude = append(exclude, "exclude-"+service+"-data", "exclude-"+service+"-metadata")
	}
	exclude = append(exclude, "exclude-filesystem-data", "exclude-filesystem-user-creation")

	add("CONTENT", "what to include; default: everything except resources and aok-config. Only exports can include aok-config",
		append(contents, OnlyUsers)...)
	flags[len(flags)-1].Since = "3.4.2" // The last flag is OnlyUsers, which older versions of kato lack.
	add("exclude-CONTENT", "what to leave out", exclude...)
	return flags
}

// OnlyUsers is kato's flag that limits an export or import to users and organizations.
const OnlyUsers = "only-users-orgs"

// ExportFlags returns the content flags that a request sets, in the form that kato takes.
func ExportFlags(r model.Request) []string {
	var args []string
	for _, flag := range ContentFlags() {
		if r.Has(flag.Name) {
			args = append(args, "--"+flag.Name)
		}
	}
	return args
}

// ExportNode returns the node on which an export runs, as kato names it.
func ExportNode(r model.Request, c model.Cluster) string {
	if r.Has(model.FlagNode) {
		return r.Flag(model.FlagNode)
	}
	if node, ok := c.NodeWith("filesystem"); ok {
		return node.IP
	}
	return c.CoreIP()
}

// Contents lists the flags of an export that choose its contents, in the form that Archive stores.
func Contents(r model.Request) string { return strings.Join(ExportFlags(r), " ") }

// Covers reports whether the flags of an export choose a service's data.
func Covers(r model.Request, service string) bool {
	// Without a flag that includes something, kato includes every service.
	namesContents := slices.ContainsFunc(ExportFlags(r), func(flag string) bool { return !strings.HasPrefix(flag, "--exclude-") })
	isIncluded := !namesContents || r.Has(service)
	isExcluded := r.Has("exclude-"+service) || r.Has("exclude-"+service+"-data")
	return isIncluded && !isExcluded
}

// Services lists the roles that hold the data of applications.
var Services = []string{"filesystem", "harbor", "mysql", "postgresql", "mongodb", "memcached", "redis", "rabbit", "rabbit3"}

// defaultBand is the default of Cluster.Band.
const defaultBand = 0.5

// MinSize returns the size below which an archive is suspect: a fraction of the median size of earlier archives.
func MinSize(c model.Cluster) int64 {
	return int64(float64(UsualSize(c.History)) * cmp.Or(c.Band, defaultBand))
}

// UsualSize returns the median of the earlier sizes; 0 if there are none.
func UsualSize(h model.History) int64 {
	if len(h.Sizes) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(h.Sizes))
	return sorted[len(sorted)/2]
}
