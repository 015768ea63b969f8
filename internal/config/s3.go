package config

import (
	"net/url"
	"slices"
	"strings"

	"filippo.io/age"
)

// S3 sets how alsbot reaches the object storage for locations of the form s3://bucket/prefix.
type S3 struct {
	Endpoint  string `koanf:"endpoint"` // The default endpoint is Amazon S3.
	Region    string `koanf:"region"`   // Without a region, alsbot asks the endpoint.
	AccessKey Secret `koanf:"access_key"`
	SecretKey Secret `koanf:"secret_key"`
	PathStyle bool   `koanf:"path_style"` // PathStyle puts the bucket into the path instead of the host name.
}

var (
	bucketForm = form(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
	prefixForm = form(`^[A-Za-z0-9_.+@=-]+(/[A-Za-z0-9_.+@=-]+)*$`)
)

// Bucket returns the parts of a location of the form s3://bucket/prefix. remote is false for a directory.
func Bucket(location string) (bucket, prefix string, remote bool) {
	rest, remote := strings.CutPrefix(location, "s3://")
	if !remote {
		return "", "", false
	}
	bucket, prefix, _ = strings.Cut(rest, "/")
	return bucket, prefix, true
}

// checkS3 checks the endpoint of the section `s3`. If some location is in S3, it also checks that both keys are set, or neither.
func (r *report) checkS3(c *Config) {
	if endpoint := c.S3.Endpoint; endpoint != "" && !isS3Endpoint(endpoint) {
		r.add("s3.endpoint", "%s should be a URL without a path, such as https://s3.example.com", shown(endpoint))
	}

	// If neither key is set, the credentials come from the environment or the host's role.
	hasSomeKey := c.S3.AccessKey != "" || c.S3.SecretKey != ""
	if hasSomeKey && c.usesS3() {
		r.requireSecret("s3.access_key", c.S3.AccessKey, " with s3.secret_key")
		r.requireSecret("s3.secret_key", c.S3.SecretKey, " with s3.access_key")
	}
}

// isS3Endpoint reports whether a text is an HTTP or HTTPS URL with nothing but a host and a port.
func isS3Endpoint(endpoint string) bool {
	u, err := url.Parse(endpoint)
	if err != nil {
		return false
	}

	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	hasPath := strings.Trim(u.Path, "/") != ""
	return isHTTP && isBaseURL(u) && !hasPath
}

// usesS3 reports whether the output of commands, the snapshots of the store, or the copies of some cluster's backups go to S3.
func (c *Config) usesS3() bool {
	isRemote := func(location string) bool {
		_, _, remote := Bucket(location)
		return remote
	}
	if isRemote(c.Store.Output.URL) || slices.ContainsFunc(c.Store.Snapshots.To, isRemote) {
		return true
	}

	hasRemoteCopies := func(cl Cluster) bool { return slices.ContainsFunc(cl.Backup.Fetch, isRemote) }
	return slices.ContainsFunc(c.Clusters, hasRemoteCopies)
}

// check checks that each location in the list at key is valid, and is listed only once.
func (locations Locations) check(r *report, key string) {
	for i, location := range locations {
		r.checkLocation(at(key, i), location, "/var/backups/als")
		r.unique(at(key, i), key, location)
	}
}

// checkLocation checks a location for files: an absolute directory, or s3://bucket/prefix. example is a directory for the message.
func (r *report) checkLocation(key, location, example string) {
	bucket, prefix, remote := Bucket(location)
	if !remote {
		if !isCleanPath(location) {
			r.add(key, "%s should be a clean absolute path, such as %s, or s3://bucket/prefix", shown(location), example)
		}
		return
	}

	isValidPrefix := prefix == "" || prefixForm().MatchString(prefix)
	if !bucketForm().MatchString(bucket) || !isValidPrefix || strings.HasSuffix(location, "/") {
		r.add(key, "%s should be a bucket and a prefix, such as s3://bucket/als", shown(location))
	}
}

// check checks the section store.snapshots, which says where alsbot writes daily snapshots of its own store, and how many it keeps.
func (s Snapshots) check(r *report) {
	const key = "store.snapshots"
	s.To.check(r, key+".to")

	// Snapshots are encrypted like the copies of backups, so their keys get the same checks.
	Backup{AgeRecipients: s.AgeRecipients, AgeIdentity: s.AgeIdentity}.checkAge(r, key)
	r.checkEncrypt(key, s.AgeRecipients, s.Encrypt)

	if s.Keep < 1 {
		r.add(key+".keep", "must be at least 1, such as 14")
	}

	hasAgeKeys := len(s.AgeRecipients) > 0 || s.AgeIdentity != ""
	if hasAgeKeys && len(s.To) == 0 {
		r.add(key+".to", "is missing: name a directory or s3://bucket/prefix for the snapshots")
	}
}

// checkAge checks the age keys that encrypt and decrypt the copies. The identity has to belong to one of the recipients, or alsbot
// could read no copy.
func (b Backup) checkAge(r *report, key string) {
	var recipients []string
	for i, text := range b.AgeRecipients {
		if _, err := age.ParseRecipients(strings.NewReader(text)); err != nil {
			r.add(at(key+".age_recipients", i),
				"%s isn't an age recipient: it must begin with age1; to print it, run `age-keygen -y`", shown(text))
			continue
		}
		recipients = append(recipients, text)
	}

	if b.AgeIdentity == "" {
		return
	}

	identities, err := age.ParseIdentities(strings.NewReader(b.AgeIdentity.Reveal()))
	if err != nil {
		r.add(key+".age_identity",
			"isn't an age identity: it must begin with AGE-SECRET-KEY-; to make one, run `age-keygen` (the value isn't shown)")
		return
	}

	ownRecipient := recipientOf(identities[0])
	allValid := len(recipients) > 0 && len(recipients) == len(b.AgeRecipients)
	if ownRecipient != "" && allValid && !slices.Contains(recipients, ownRecipient) {
		r.add(key+".age_identity", "belongs to %s, which isn't in age_recipients: alsbot couldn't read its own copies", ownRecipient)
	}
}

// recipientOf returns the recipient that an identity belongs to, or "" for an unknown type of identity.
func recipientOf(id age.Identity) string {
	switch id := id.(type) {
	case *age.X25519Identity:
		return id.Recipient().String()
	case *age.HybridIdentity:
		return id.Recipient().String()
	}
	return ""
}
