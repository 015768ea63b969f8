package source

import (
	"reflect"
	"testing"
)

func TestTheIndexAgreesWithEachSource(t *testing.T) {
	sources := []Source{
		{Names: []string{"/a"}, On: []string{"role:web"}},
		{Names: []string{"/b"}, On: []string{"web1", "role:web", "role:db"}},
		{Names: []string{"/c"}},
		{Names: []string{"/d"}, On: []string{"db1"}},
	}

	for host, roles := range map[string][]string{"web1": {"web", "db"}, "db1": {"db"}, "web": nil, "lb1": {"db1"}} {
		var want []Source
		for _, s := range sources {
			if s.IsOn(host, roles) {
				want = append(want, s)
			}
		}

		if got := IndexOf(sources).On(host, roles); !reflect.DeepEqual(got, want) {
			t.Errorf("%s has %v, want %v", host, got, want)
		}
	}
}
