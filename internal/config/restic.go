package config

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"alsbot/internal/model/source"
)

// Restic says where the sources with `incremental: true` go.
type Restic struct {
	// Repository is an address as restic takes it. {HOST} stands for the name of each host.
	Repository string `koanf:"repository"`
	Password   Secret `koanf:"password"`
	// Env contains further variables for restic, such as the keys of a bucket.
	Env map[string]Secret `koanf:"env"`
}

// variablesFor returns restic's environment variables for one host as one line, or "" without a repository. Spaces separate the
// variables, so a tab stands for each space of a passphrase. No secret contains a tab of its own.
func (rs Restic) variablesFor(host string) Secret {
	if rs.Repository == "" {
		return ""
	}

	words := []string{
		"RESTIC_REPOSITORY=" + strings.ReplaceAll(rs.Repository, source.HostMark, host),
		"RESTIC_PASSWORD=" + strings.ReplaceAll(rs.Password.Reveal(), " ", "\t"),
	}
	for _, name := range slices.Sorted(maps.Keys(rs.Env)) {
		words = append(words, name+"="+rs.Env[name].Reveal())
	}
	return Secret(strings.Join(words, " "))
}

// resticSecret returns restic's variables for the cluster and host in name, which is a result of source.ResticSecret, or "".
func (c *Config) resticSecret(name string) Secret {
	cluster, host, isOfRestic := source.OwnerOfSecret(name)
	if cl, isListed := c.Cluster(cluster); isOfRestic && isListed {
		return cl.Backup.Restic.variablesFor(host)
	}
	return ""
}

var (
	resticAddress = form(`^(/|local:/|(sftp|rest|s3|b2|azure|gs|swift|rclone):.)`)
	variableName  = form(`^[A-Z][A-Z0-9_]*$`)
	// hiddenLogin matches a URL whose login contains a character that would keep the login from being masked.
	hiddenLogin    = form(`://[^@]*[/"][^@]*@|://.*@.*@`)
	anyPlaceholder = form(`\{[^{}]*\}`)
)

// maxVariablesSize is the longest line, in bytes, that a node accepts as a secret, less the space for a host's name.
const maxVariablesSize = 900

// check checks the section backup.restic at key: the repository's address, the names of the variables, and the size of them all.
func (rs Restic) check(r *report, key string) {
	repositoryKey := key + ".repository"
	switch {
	case rs.Repository == "":
	case !resticAddress().MatchString(rs.Repository) || strings.ContainsFunc(rs.Repository, isForbiddenInAddress):
		r.add(repositoryKey, "isn't the address of a repository: write one without blanks, such as /mnt/nas/restic, "+
			"sftp:USER@HOST:PATH or s3:https://HOST/BUCKET")
	case hiddenLogin().MatchString(rs.Repository):
		r.add(repositoryKey, `has a character that means something else in a URL: in a password, write / as %%2F, @ as %%40 and " as %%22`)
	case anyPlaceholder().MatchString(strings.ReplaceAll(rs.Repository, source.HostMark, "")):
		r.add(repositoryKey, "has an unknown placeholder: the only one is %s", source.HostMark)
	}

	for _, name := range slices.Sorted(maps.Keys(rs.Env)) {
		switch variableKey := join(key+".env", name); {
		case !variableName().MatchString(name):
			r.add(variableKey, "isn't the name of a variable: write it in capitals, such as AWS_ACCESS_KEY_ID")
		case strings.HasPrefix(name, "RESTIC_PASSWORD"), strings.HasPrefix(name, "RESTIC_REPOSITORY"):
			r.add(variableKey, "would override backup.restic.repository or password: remove it")
		}
	}

	if size := len(rs.variablesFor("")); size > maxVariablesSize {
		r.add(key, "has %d bytes, and the limit is %d: put long keys into a file on the hosts, and name that file in env",
			size, maxVariablesSize)
	}
}

func isForbiddenInAddress(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) || r == '`' }

// checkIncremental checks that a cluster that backs up files with restic (`incremental: true`) has a repository, a password and a location
// for copies. key is its section `backup`. alsbotS3 is alsbot's own storage, whose key no host may get.
// It isn't called for `defaults`, which may leave those keys to the clusters.
func (c Cluster) checkIncremental(r *report, key string, alsbotS3 S3) {
	i := slices.IndexFunc(c.Backup.Sources, func(s Source) bool { return s.Incremental })
	if i < 0 {
		return
	}

	restic := c.Backup.Restic
	switch incrementalKey := at(key+".sources", i) + ".incremental"; {
	case restic.Repository == "":
		r.add(incrementalKey,
			"needs a repository: add `restic: {repository: ADDRESS, password: file:PATH}` to the section backup of %s", c.Name)
	case restic.Password == "":
		r.required(key+".restic.password", "")
	case len(c.Backup.Fetch) == 0:
		r.add(incrementalKey, "needs backup.fetch, because `alsbot recover` finds the snapshots by their receipts: set it for %s", c.Name)
	}

	for _, name := range slices.Sorted(maps.Keys(restic.Env)) {
		if alsbotS3.SecretKey != "" && restic.Env[name] == alsbotS3.SecretKey {
			r.add(join(key+".restic.env", name),
				"is the key of alsbot's own bucket, so a host could delete all copies: make another key for restic")
		}
	}
}
