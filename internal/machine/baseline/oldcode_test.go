package baseline

import (
	"fmt"
	"slices"
	"testing"
)

// shop has started at the second 1000, after the first of three upgrades. Another series of its runtime is installed too.
const replacedLook = `host:clock
9000
host:units
Id=shop@2.service
ActiveState=active
FragmentPath=/usr/lib/systemd/system/shop@.service
ActiveEnterTimestamp=Thu 1970-01-01 00:16:40 UTC

host:replaced
native amd64
program /bin/dash shop@2.service
file /share/rt/8.0.1/libclr.so shop@2.service
file /lib/libodd.so shop@2.service
dash: /bin/dash
shop: /lib/systemd/system/shop@.service
odd:i386: /usr/lib/libodd.so
rt-6:amd64: /usr/share/rt/6.0.9/libclr.so
rt-8:amd64: /usr/share/rt/8.0.3/libclr.so
have odd i386 2 odd
have shop all 1 shop
have rt-6 amd64 6.0.9 rt-6
have rt-8 amd64 8.0.3 rt-8
upgrade odd:i386 1;true 2 day time
upgrade rt-8:amd64 8.0.0 8.0.1 day time
upgrade rt-8:amd64 8.0.1 8.0.2 day time
upgrade rt-8:amd64 8.0.2 8.0.3 day time
at 100
at 1000
at 2000
at 3000
host:end
`

func TestOldCodeLeadsBackToTheVersionThatRuns(t *testing.T) {
	l := Read([]byte(replacedLook))
	const want = "[{odd:i386 2 odd [shop@2.service] []} {rt-8 8.0.3 rt-8 [shop@2.service] [rt-8=8.0.1]}]"
	if got := fmt.Sprint(l.OldCode()); got != want {
		t.Errorf("the old code is %s, want %s", got, want)
	}
	for version, want := range map[string][]string{"rt-8 8.0.3": {"shop"}, "rt-8 8.0.2": nil, "rt-6 6.0.9": nil} {
		var held []string
		failed := []FailedRestart{{Version: version, Units: []string{"shop@1.service"}}}
		for _, h := range l.RestartRisks(Rules{FailedRestarts: failed}) {
			held = append(held, h.Packages...)
		}
		if !slices.Equal(held, want) {
			t.Errorf("a failure with %s holds %q, want %q", version, held, want)
		}
	}
}
