package yamledit

import (
	"reflect"
	"testing"
	"unicode/utf8"
)

// FuzzEdits makes each kind of edit in any document. An edit either has its effect or is refused, and then leaves the text as it was.
func FuzzEdits(f *testing.F) {
	f.Add("a:\n  b: 1 # one\n\n# next\nc: 2", "web3")
	f.Add("a: {b: [é, \"]\"]}\r\n", "a, b: #c")
	f.Add("---\na:\n- |\n  # text\n\n- b: 'x'\n", "x")
	f.Add("c: &c {b: [x]}\na:\n  <<: *c\n", "null")
	f.Add("&8:c:", "x")
	f.Add("a: !!map\n  ? b\n  : >-\n    x\n", "/srv/ü [1]\n")

	f.Fuzz(func(t *testing.T, text, value string) {
		if _, err := Parse(text); err != nil || !utf8.ValidString(value) {
			return
		}

		for _, path := range []Path{At("a"), At("a", "b"), At("a", 0), At("a", "b", 0), At("new", "b")} {
			if d, isMade := edited(t, text, func(d *Document) { d.Set(path, Scalar(value)) }); isMade && d.Text(path) != value {
				t.Errorf("%s isn't %q in %q", path, value, d)
			}

			old := parsed(t, text).List(path)
			d, isMade := edited(t, text, func(d *Document) { d.Append(path, Scalar(value)) })
			if isMade && !reflect.DeepEqual(d.List(path), append(old, value)) {
				t.Errorf("%s doesn't end with %q in %q", path, value, d)
			}

			_, isKey := path[len(path)-1].(string)
			if d, isMade := edited(t, text, func(d *Document) { d.Delete(path) }); isMade && isKey && d.Get(path) != nil {
				t.Errorf("%s is still in %q", path, d)
			}
		}

		if d, isMade := edited(t, text, func(d *Document) { d.Replace(value, value+"2") }); isMade && pathsOf(d.data, value, nil) != nil {
			t.Errorf("%q is still in %q", value, d)
		}

		if read, err := dataOf(Scalar(value)); err != nil || read != value {
			t.Errorf("%q is read back as %q: %v", value, read, err)
		}
	})
}

// edited makes an edit in a text, and returns the document that the new text is read as.
func edited(t *testing.T, text string, edit func(*Document)) (_ *Document, isMade bool) {
	t.Helper()

	d := parsed(t, text)
	edit(d)
	if len(d.Refused) > 0 && d.String() != text {
		t.Errorf("the refused edit %v made %q", d.Refused, d)
	}
	return parsed(t, d.String()), len(d.Refused) == 0
}
