package change

import (
	"slices"
	"strings"
	"testing"

	"alsbot/internal/model/coverage"
)

func TestARepositoryIsOnlyForTheClustersOfTheCall(t *testing.T) {
	const backup = "backup: {fetch: /copies, restic: {repository: /nas/old, password: the-old-one}, " +
		"sources: [{paths: [/srv/photos], incremental: true}]}}\n"
	p := present(t, "defaults: {kind: hosts, user: deploy, identity_file: /keys/id, known_hosts: /keys/hosts}\n"+
		"clusters:\n  - {name: web, hosts: [web1], "+backup+"  - {name: prod, hosts: [prod1], "+backup)
	w := Options{Servers: []Server{server("web1", coverage.Item{Kind: coverage.Files, Path: "/srv/photos"})},
		Restic: &Restic{Repository: "/nas/new", Password: "another-one"}}
	r := applied(t, p, w)
	if web, prod := r.Config.Clusters[0].Backup.Restic, r.Config.Clusters[1].Backup.Restic; web.Repository != "/nas/new" ||
		prod.Repository != "/nas/old" {
		t.Errorf("web has %s, and prod has %s", web.Repository, prod.Repository)
	}
	if !slices.ContainsFunc(r.Notes, func(note string) bool { return strings.Contains(note, "replaces /nas/old for all of @web") }) {
		t.Errorf("the notes are %q", r.Notes)
	}
	w.Restic.IsChosen = true
	if _, err := Apply(p, w); err == nil || !strings.Contains(err.Error(), "isn't the password that alsbot has") {
		t.Errorf("with another password: %v", err)
	}
}

func TestAPasswordThatWouldNotLoadIsRefused(t *testing.T) {
	for password, isTaken := range map[string]bool{
		"correct horse  battery": true,
		"one#two":                true,
		"#one":                   false,
		" one":                   false,
		"one\n":                  false,
		"one\ttwo":               false,
	} {
		w := firstDay()
		w.Restic = &Restic{Repository: "/nas/restic", Password: password, IsChosen: true}
		if _, err := Apply(present(t, ""), w); (err == nil) != isTaken {
			t.Errorf("with the password %q, the error is %v", password, err)
		}
	}
}
