package printed

import "testing"

func TestOnlyProgressIsRemoved(t *testing.T) {
	const (
		whole  = "(Reading database ... \r(Reading database ... 5%\r(Reading database ... 6090 files and directories currently installed.)\r\n"
		broken = "(Reading database ... 55%dpkg: unrecoverable fatal error, aborting:\n"
	)
	for output, want := range map[string]string{
		"a\n" + whole + "b\n": "a\nb\n",
		"web1 | (Reading database ... \rweb1 | (Reading database ... 5%\r\nweb1 | b\n": "web1 | b\n",
		"a\n(Reading database ... 5%": "a\n",
		broken:                        broken,
	} {
		if got := WithoutDpkgProgress(output); got != want {
			t.Errorf("%q became %q", output, got)
		}
	}
}
