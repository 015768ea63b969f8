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
	// Env has further variables for restic, such as the keys of a bucket.
	Env map[string]Secret `koanf:"env"`
}

// variablesFor returns restic's variables for one host as one line. Blanks divide them, so a tab stands for each blank of a
// passphrase. No secret has a tab of its own.
func (c Restic) variablesFor(host string) Secret {
	if c.Repository == "" {
		return ""
	}

	words := []string{
		"RESTIC_REPOSITORY=" + strings.ReplaceAll(c.Repository, source.HostMark, host),
		"RESTIC_PASSWORD=" + strings.ReplaceAll(c.Password.Reveal(), " ", "\t"),
	}
	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		words = append(words, name+"="+c.Env[name].Reveal())
	}
	return Secret(strings.Join(words, " "))
}

// resticSecret returns the secret with a name from source.ResticSecret, or "".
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
	// hiddenLogin matches a URL in which a login has a character that would keep it from being masked.
	hiddenLogin = form(`://[^@]*[/"][^@]*@|://.*@.*@`)
	anyMark     = form(`\{[^{}]*\}`)
)

// maxVariables is the longest line that a node takes as a secret, less the room for a host's name.
const maxVariables = 900

func (c Restic) check(r *report, p string) {
	address := p + ".repository"
	switch {
	case c.Repository == "":
	case !resticAddress().MatchString(c.Repository) || strings.ContainsFunc(c.Repository, isOddInAddress):
		r.add(address, "isn't the address of a repository: write one without blanks, such as /mnt/nas/restic, "+
			"sftp:USER@HOST:PATH or s3:https://HOST/BUCKET")
	case hiddenLogin().MatchString(c.Repository):
		r.add(address, `has a character that means something else in a URL: in a password, write / as %%2F, @ as %%40 and " as %%22`)
	case anyMark().MatchString(strings.ReplaceAll(c.Repository, source.HostMark, "")):
		r.add(address, "has an unknown placeholder: the only one is %s", source.HostMark)
	}

	for _, name := range slices.Sorted(maps.Keys(c.Env)) {
		switch at := join(p+".env", name); {
		case !variableName().MatchString(name):
			r.add(at, "isn't the name of a variable: write it in capitals, such as AWS_ACCESS_KEY_ID")
		case strings.HasPrefix(name, "RESTIC_PASSWORD"), strings.HasPrefix(name, "RESTIC_REPOSITORY"):
			r.add(at, "would override backup.restic.repository or password: remove it")
		}
	}

	if size := len(c.variablesFor("")); size > maxVariables {
		r.add(p, "has %d bytes, and the limit is %d: put long keys into a file on the hosts, and name that file in env", size, maxVariables)
	}
}

func isOddInAddress(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) || r == '`' }

// checkIncremental checks what incremental sources need from the other keys. It is only for whole clusters, because `defaults` may leave
// those keys to them.
func (c Cluster) checkIncremental(r *report, p string, own S3) {
	i := slices.IndexFunc(c.Backup.Sources, func(s Source) bool { return s.Incremental })
	if i < 0 {
		return
	}

	restic := c.Backup.Restic
	switch key := at(p+".sources", i) + ".incremental"; {
	case restic.Repository == "":
		r.add(key, "needs a repository: add `restic: {repository: ADDRESS, password: file:PATH}` to the section backup of %s", c.Name)
	case restic.Password == "":
		r.required(p+".restic.password", "")
	case len(c.Backup.Fetch) == 0:
		r.add(key, "needs backup.fetch, because `alsbot recover` finds the snapshots by their receipts: set it for %s", c.Name)
	}

	for _, name := range slices.Sorted(maps.Keys(restic.Env)) {
		if own.SecretKey != "" && restic.Env[name] == own.SecretKey {
			r.add(join(p+".restic.env", name), "is the key of alsbot's own bucket, so a host could delete all copies: make another key for restic")
		}
	}
}
