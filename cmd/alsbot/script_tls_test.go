package main

import (
	"context"
	"crypto/tls"
	"io"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdServeTLS stands in for a router's HTTPS port. It reads the certificate and its key from one file for each connection.
func cmdServeTLS(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: serve-tls FILE")
	}
	file := ts.MkAbs(args[0])
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		MinVersion: tls.VersionTLS12,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			pair, err := tls.LoadX509KeyPair(file, file)
			return &pair, err
		},
	})
	ts.Check(err)
	ctx, stop := context.WithCancel(context.Background())
	var work sync.WaitGroup
	work.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			work.Go(func() {
				_, _ = io.Copy(io.Discard, conn) // the first read does the handshake
				_ = conn.Close()
			})
		}
	})
	ts.Defer(func() {
		_ = l.Close()
		stop()
		work.Wait()
	})
	ts.Setenv("TLS", l.Addr().String())
}
