package releases

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"testing"
)

// loss is a value of a record that is gone or different.
type loss struct {
	bucket, key string
	field       string // such as .copies[0].place; "" for the whole record
	was, is     any
}

func (l loss) String() string {
	return fmt.Sprintf("%s %s%s was %.200v, and is now %.200v", l.bucket, l.key, l.field, l.was, l.is)
}

// losses returns every value of the records that later ones don't have. The later ones may have more records and more fields.
func (r records) losses(later records) (all []loss) {
	for _, bucket := range slices.Sorted(maps.Keys(r)) {
		for _, key := range slices.Sorted(maps.Keys(r[bucket])) {
			now, ok := later[bucket][key]
			if !ok {
				all = append(all, loss{bucket: bucket, key: key, was: "there", is: "gone"})
				continue
			}
			all = append(all, loss{bucket: bucket, key: key, was: decoded(r[bucket][key]), is: decoded(now)}.inside()...)
		}
	}
	return all
}

// decoded returns the value of a record: its JSON, or else its bytes as a text.
func decoded(raw []byte) (v any) {
	if json.Unmarshal(raw, &v) != nil {
		return string(raw)
	}
	return v
}

// inside compares l.was with l.is, field by field. An empty value may be left out.
func (l loss) inside() (all []loss) {
	switch was := l.was.(type) {
	case nil:
	case map[string]any:
		is, _ := l.is.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(was)) {
			all = append(all, loss{l.bucket, l.key, l.field + "." + name, was[name], is[name]}.inside()...)
		}
	case []any:
		is, _ := l.is.([]any)
		if len(is) < len(was) {
			return []loss{l}
		}
		for i := range was {
			all = append(all, loss{l.bucket, l.key, fmt.Sprintf("%s[%d]", l.field, i), was[i], is[i]}.inside()...)
		}
	default:
		if was != l.is && (l.is != nil || !reflect.ValueOf(was).IsZero()) {
			return []loss{l}
		}
	}
	return all
}

// The comparison notices a wiped field in every kind of record that a release has stored.
func TestAWipedValueIsNoticed(t *testing.T) {
	takePlace(t)
	unpack(t, typical+"/store.tgz")
	var wiped []string
	for bucket, all := range stored(t, place+"/alsbot.db") {
		for key, raw := range all {
			was := records{bucket: {key: raw}}
			for field, changed := range wipes(t, raw) {
				if wiped = append(wiped, bucket+field); len(was.losses(records{bucket: {key: changed}})) == 0 {
					t.Errorf("%s %s%s was wiped unnoticed", bucket, key, field)
				}
			}
		}
	}
	for _, field := range []string{"backups.sha256", "backups.copies", "runs.steps", "approvals.digest", "schedules.paused", "audit.hash"} {
		if !slices.Contains(wiped, field) {
			t.Errorf("the fixture has no %s, so a migration could wipe it unnoticed", field)
		}
	}
}

// wipes returns a record once for each of its filled fields, without that field. A record that has no fields is emptied.
func wipes(t *testing.T, raw []byte) map[string][]byte {
	t.Helper()
	all := map[string][]byte{}
	object, ok := decoded(raw).(map[string]any)
	if !ok && filled(decoded(raw)) {
		all[""] = []byte("null")
	}
	for name, value := range object {
		if filled(value) {
			rest := maps.Clone(object)
			delete(rest, name)
			without, err := json.Marshal(rest)
			if err != nil {
				t.Fatal(err)
			}
			all["."+name] = without
		}
	}
	return all
}

// filled reports whether a JSON value holds anything but empty values.
func filled(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		return slices.ContainsFunc(slices.Collect(maps.Values(v)), filled)
	case []any:
		return len(v) > 0
	}
	return v != nil && !reflect.ValueOf(v).IsZero()
}
