package backup

import (
	"testing"

	"alsbot/internal/kato"
	"alsbot/internal/model"
	"alsbot/internal/model/backups"
	"alsbot/internal/text/prose"
)

// What an archive lacks is missed unless no node can have its role.
func TestMissingPartsOfAnArchive(t *testing.T) {
	t.Parallel()
	all := []kato.Node{{IP: "10.0.0.10", Roles: []string{"base", "primary"}}}
	unread := append([]kato.Node{{IP: "10.0.0.15"}}, all...)
	had := backups.Archive{Verdict: backups.Verified, Node: "10.0.0.10", Version: "3.4.1", Members: []string{"export/main.sql", "export/mysql.sql"}}
	older := backups.Archive{Verdict: backups.Verified, Node: "10.0.0.10", Version: "3.4.1"}
	now := []string{"export/main.sql"}
	for _, tt := range []struct {
		name, version string
		nodes         []kato.Node
		members       []string
		missing       string
	}{
		{"no node has the role any more", "3.4.1", all, now, ""},
		{"a node whose roles are not known", "3.4.1", unread, now, "export/mysql.sql"},
		{"no node is known", "3.4.1", []kato.Node{{IP: model.Core}}, now, "export/mysql.sql"},
		{"another version", "3.6", unread, now, ""},
		{"the version is not known", "", unread, now, "export/mysql.sql"},
		{"too many to compare", "3.4.1", unread, nil, ""},
	} {
		c := model.Cluster{Nodes: tt.nodes, Version: tt.version, History: model.History{Earlier: []backups.Archive{had, older}}}
		if got := prose.List(missingParts(c, backups.Archive{Node: "10.0.0.10", Members: tt.members})); got != tt.missing {
			t.Errorf("%s: %q", tt.name, got)
		}
	}
}
