package config

import (
	"net/url"
	"strings"
	"time"
)

// check checks the section store.etcd. isUsed is false if the store has another engine: invalid endpoints and prefixes then only warn.
func (e Etcd) check(r *report, isUsed bool) {
	const key = "store.etcd"
	if isUsed && len(e.Endpoints) == 0 {
		r.add(key+".endpoints", "is required with engine etcd, such as [https://10.0.0.2:2379]")
	}

	// An installation with the engine bolt may have had an invalid value since before alsbot supported etcd.
	reportInvalid := r.add
	if !isUsed {
		reportInvalid = r.warn
	}

	for i, endpoint := range e.Endpoints {
		u, err := url.Parse(endpoint)
		switch {
		case err != nil || !isEtcdMemberURL(u):
			reportInvalid(at(key+".endpoints", i), "%s isn't the URL of a member of etcd: write it like https://10.0.0.2:2379",
				shown(MaskURLs(endpoint)))
		case u.Scheme == "http" && e.CertFile != "":
			reportInvalid(at(key+".endpoints", i), "%s uses no certificate: write https://, or remove cert_file", shown(endpoint))
		}
	}

	if !strings.HasSuffix(e.Prefix, "/") || strings.TrimLeft(e.Prefix, "/") == "" {
		reportInvalid(key+".prefix", "%s should be a name that ends in /, such as /alsbot/", shown(e.Prefix))
	}
	if (e.CertFile == "") != (e.KeyFile == "") {
		r.add(key, "cert_file and key_file go together: set both or none")
	}

	if (e.User == "") != (e.Password == "") {
		missing := "password"
		if e.User == "" {
			missing = "user"
		}
		r.add(key+"."+missing, "user and password go together: set both or none")
	}

	isWholeSeconds := e.Lease%time.Second == 0
	if !isWholeSeconds || e.Lease < 3*time.Second || e.Lease > 10*time.Minute {
		r.add(key+".lease", "%v should be whole seconds, from 3s to 10m", e.Lease)
	}
}

// isEtcdMemberURL reports whether a URL uses HTTP or HTTPS and has a host, but no path or login.
func isEtcdMemberURL(u *url.URL) bool {
	isHTTP := u.Scheme == "https" || u.Scheme == "http"
	hasPath := strings.Trim(u.Path, "/") != ""
	return isHTTP && u.Host != "" && !hasPath && u.User == nil
}

// checkOutput checks store.output.url, the location for output that all replicas share.
func (s Store) checkOutput(r *report) {
	const key = "store.output.url"
	switch {
	case s.Output.URL == "":
	case s.Engine != "etcd":
		r.add(key, "needs engine etcd: engine bolt keeps output beside store.path")
	default:
		r.checkLocation(key, s.Output.URL, "/mnt/nas/alsbot")
	}
}
