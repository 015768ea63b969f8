package plaintext_test

import (
	"bytes"
	"encoding/binary"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"alsbot/internal/text/plaintext"
)

// FuzzOf checks that a text reads the same in each encoding in which an editor may save it, and keeps its lines.
func FuzzOf(f *testing.F) {
	f.Add("hosts:\u00a0[web1]\r\n")
	f.Add("name: \u200bprod # 👩\u200d💻\u2060\n")

	f.Fuzz(func(t *testing.T, text string) {
		if !utf8.ValidString(text) {
			return
		}

		want, err := plaintext.Of([]byte(text))
		if err != nil || bytes.Count(want, []byte("\n")) != bytes.Count([]byte(text), []byte("\n")) {
			t.Fatalf("%q became %q: %v", text, want, err)
		}

		const byteOrderMark = "\ufeff"
		var littleEndian, bigEndian []byte
		for _, unit := range utf16.Encode([]rune(byteOrderMark + text)) {
			littleEndian = binary.LittleEndian.AppendUint16(littleEndian, unit)
			bigEndian = binary.BigEndian.AppendUint16(bigEndian, unit)
		}

		for _, saved := range [][]byte{want, []byte(byteOrderMark + text), littleEndian, bigEndian} {
			if got, err := plaintext.Of(saved); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%q became %q, want %q: %v", saved, got, want, err)
			}
		}
	})
}
