package config

import (
	"net/url"
	"slices"
	"strings"

	"filippo.io/age"
)

// S3 sets how alsbot reaches the object storage that places of the form
// s3://bucket/prefix are in.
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

// Bucket returns the parts of s3://bucket/prefix. remote is false for a
// directory.
func Bucket(place string) (bucket, prefix string, remote bool) {
	rest, remote := strings.CutPrefix(place, "s3://")
	if !remote {
		return "", "", false
	}
	bucket, prefix, _ = strings.Cut(rest, "/")
	return bucket, prefix, true
}

// checkS3 checks the storage if a cluster uses it.
func (r *report) checkS3(c *Config) {
	if e := c.S3.Endpoint; e != "" {
		u, err := url.Parse(e)
		isHTTP := err == nil && u.Host != "" && (u.Scheme == "https" || u.Scheme == "http")
		if !isHTTP || u.User != nil || strings.Trim(u.Path, "/") != "" || u.RawQuery != "" || u.Fragment != "" {
			r.add("s3.endpoint", "%s should be a URL without a path, such as https://s3.example.com", shown(e))
		}
	}

	isRemote := func(place string) bool { _, _, remote := Bucket(place); return remote }
	uses := isRemote(c.Store.Output.URL) || slices.ContainsFunc(c.Store.Snapshots.To, isRemote) ||
		slices.ContainsFunc(c.Clusters, func(cl Cluster) bool { return slices.ContainsFunc(cl.Backup.Fetch, isRemote) })

	// If neither key is set, the credentials come from the environment or the host's role.
	if uses && (c.S3.AccessKey != "" || c.S3.SecretKey != "") {
		r.requireSecret("s3.access_key", c.S3.AccessKey, " with s3.secret_key")
		r.requireSecret("s3.secret_key", c.S3.SecretKey, " with s3.access_key")
	}
}

// check checks where copies of archives go.
func (places Locations) check(r *report, p string) {
	for i, place := range places {
		r.checkPlace(at(p, i), place, "/var/backups/als")
		r.unique(at(p, i), p, place)
	}
}

// checkPlace checks a location for files: an absolute directory, or s3://bucket/prefix.
func (r *report) checkPlace(p, place, example string) {
	bucket, prefix, remote := Bucket(place)
	switch {
	case remote && (!bucketForm().MatchString(bucket) || prefix != "" && !prefixForm().MatchString(prefix) || strings.HasSuffix(place, "/")):
		r.add(p, "%s should be a bucket and a prefix, such as s3://bucket/als", shown(place))
	case !remote && !isCleanPath(place):
		r.add(p, "%s should be a clean absolute path, such as %s, or s3://bucket/prefix", shown(place), example)
	}
}

func (s Snapshots) check(r *report) {
	const p = "store.snapshots"
	s.To.check(r, p+".to")
	Backup{AgeRecipients: s.AgeRecipients, AgeIdentity: s.AgeIdentity}.checkAge(r, p)
	r.checkEncrypt(p, s.AgeRecipients, s.Encrypt)
	if s.Keep < 1 {
		r.add(p+".keep", "must be at least 1, such as 14")
	}
	if len(s.To) == 0 && (len(s.AgeRecipients) > 0 || s.AgeIdentity != "") {
		r.add(p+".to", "is missing: name a directory or s3://bucket/prefix for the snapshots")
	}
}

// checkAge checks the keys that copies are encrypted with. An identity that
// belongs to none of the recipients could read no copy.
func (b Backup) checkAge(r *report, p string) {
	var recipients []string
	for i, text := range b.AgeRecipients {
		if _, err := age.ParseRecipients(strings.NewReader(text)); err != nil {
			r.add(at(p+".age_recipients", i), "%s isn't an age recipient: it must begin with age1; to print it, run `age-keygen -y`", shown(text))
			continue
		}
		recipients = append(recipients, text)
	}

	if b.AgeIdentity == "" {
		return
	}

	ids, err := age.ParseIdentities(strings.NewReader(b.AgeIdentity.Reveal()))
	if err != nil {
		r.add(p+".age_identity", "isn't an age identity: it must begin with AGE-SECRET-KEY-; to make one, run `age-keygen` (the value isn't shown)")
		return
	}

	own := recipientOf(ids[0])
	allValid := len(recipients) > 0 && len(recipients) == len(b.AgeRecipients)
	if own != "" && allValid && !slices.Contains(recipients, own) {
		r.add(p+".age_identity", "belongs to %s, which isn't in age_recipients: alsbot couldn't read its own copies", own)
	}
}

// recipientOf returns the recipient that an identity belongs to, "" if it can't
// be told.
func recipientOf(id age.Identity) string {
	switch id := id.(type) {
	case *age.X25519Identity:
		return id.Recipient().String()
	case *age.HybridIdentity:
		return id.Recipient().String()
	}
	return ""
}
