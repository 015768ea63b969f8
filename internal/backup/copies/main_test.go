package copies_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"testing"

	"github.com/minio/minio-go/v7"

	"alsbot/internal/backup/copies/s3test"
)

// No test of this package can reach another host: every client gets a transport that dials only this one.
func TestMain(m *testing.M) {
	s3test.Isolate()
	usual := minio.DefaultTransport
	minio.DefaultTransport = func(secure bool) (*http.Transport, error) {
		transport, err := usual(secure)
		if err == nil {
			transport.Proxy, transport.DialContext = nil, dialThisHost
		}
		return transport, err
	}
	os.Exit(m.Run())
}

func dialThisHost(ctx context.Context, network, addr string) (net.Conn, error) {
	if host, _, _ := net.SplitHostPort(addr); !net.ParseIP(host).IsLoopback() {
		return nil, fmt.Errorf("%s is no server of this test", addr)
	}
	return (&net.Dialer{}).DialContext(ctx, network, addr)
}
