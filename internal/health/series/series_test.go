package series

import (
	"slices"
	"testing"

	"alsbot/internal/model/source"
)

func TestABackupWithOfDoesNotStandForItsWholeSource(t *testing.T) {
	shop := []*source.Part{{Kind: source.PostgreSQL, Server: "15/main", Database: "shop"}}
	stack := []*source.Part{{Kind: source.Compose, Stack: "shop"}}
	for _, tt := range []struct {
		name   string
		source source.Source
		parts  hostParts
		want   []string
	}{
		{"all databases", source.Source{Kind: source.PostgreSQL}, hostParts{selective: shop}, []string{"PostgreSQL"}},
		{"all stacks", source.Source{Kind: source.Compose}, hostParts{selective: stack, full: shop}, []string{"Compose stacks"}},
		{"after a full backup", source.Source{Kind: source.PostgreSQL}, hostParts{selective: shop, full: shop}, nil},
		{"a named database", source.Source{Kind: source.PostgreSQL, Names: []string{"shop"}}, hostParts{selective: shop}, nil},
	} {
		var got []string
		for _, scope := range unlistedScopes([]source.Source{tt.source}, tt.parts) {
			got = append(got, scope.Name())
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: %q lack a backup, want %q", tt.name, got, tt.want)
		}
	}
}
