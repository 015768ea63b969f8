package config

import (
	"net/url"
	"strings"
	"time"
)

// check checks the settings of engine etcd, also while another one is used.
func (e Etcd) check(r *report, used bool) {
	const p = "store.etcd"
	if used && len(e.Endpoints) == 0 {
		r.add(p+".endpoints", "is required with engine etcd, such as [https://10.0.0.2:2379]")
	}

	// An installation with the engine bolt may have had an unfit value since before alsbot supported etcd.
	unfit := r.add
	if !used {
		unfit = r.warn
	}

	for i, endpoint := range e.Endpoints {
		u, err := url.Parse(endpoint)
		switch {
		case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" || strings.Trim(u.Path, "/") != "" || u.User != nil:
			unfit(at(p+".endpoints", i), "%s isn't the URL of a member of etcd: write it like https://10.0.0.2:2379",
				shown(MaskURLs(endpoint)))
		case u.Scheme == "http" && e.CertFile != "":
			unfit(at(p+".endpoints", i), "%s uses no certificate: write https://, or remove cert_file", shown(endpoint))
		}
	}

	if !strings.HasSuffix(e.Prefix, "/") || strings.TrimLeft(e.Prefix, "/") == "" {
		unfit(p+".prefix", "%s should be a name that ends in /, such as /alsbot/", shown(e.Prefix))
	}
	if (e.CertFile == "") != (e.KeyFile == "") {
		r.add(p, "cert_file and key_file go together: set both or none")
	}

	if (e.User == "") != (e.Password == "") {
		missing := "password"
		if e.User == "" {
			missing = "user"
		}
		r.add(p+"."+missing, "user and password go together: set both or none")
	}

	if e.Lease < 3*time.Second || e.Lease > 10*time.Minute || e.Lease%time.Second != 0 {
		r.add(p+".lease", "%v should be whole seconds, from 3s to 10m", e.Lease)
	}
}

// checkOutput checks store.output.url, the location for output that all replicas share.
func (s Store) checkOutput(r *report) {
	const p = "store.output.url"
	switch {
	case s.Output.URL == "":
	case s.Engine != "etcd":
		r.add(p, "needs engine etcd: engine bolt keeps output beside store.path")
	default:
		r.checkPlace(p, s.Output.URL, "/mnt/nas/alsbot")
	}
}
