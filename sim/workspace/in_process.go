package workspace

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
)

// inProcess is the address of a workspace without a socket, and of its app. Nothing listens there, and nothing dials it.
const inProcess = "http://localhost"

// StartInProcess starts the workspace without a socket, so that it works inside a bubble of testing/synctest. The app runs
// in HTTP mode and gets its deliveries as calls of a handler. StartInProcess returns the transport for the app's requests.
// Use it instead of Start.
func (w *Workspace) StartInProcess(app http.Handler) http.RoundTripper {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.base, w.requestURL, w.toApp = inProcess, inProcess, &http.Client{Transport: handlerTransport{app}}
	return handlerTransport{w}
}

// handlerTransport passes each request to a handler, whatever its address.
type handlerTransport struct{ handler http.Handler }

// RoundTrip returns when the handler has answered or the request's context ends. A handler that panics with
// http.ErrAbortHandler cuts the connection, as it does in a server.
func (t handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	in := r.Clone(r.Context())
	if in.Body == nil {
		in.Body = http.NoBody
	}
	answered := make(chan *http.Response, 1)
	go func() {
		defer close(answered)
		defer in.Body.Close()
		defer func() {
			if p := recover(); p != nil {
				if err, _ := p.(error); !errors.Is(err, http.ErrAbortHandler) {
					panic(p)
				}
			}
		}()
		answer := httptest.NewRecorder()
		t.handler.ServeHTTP(answer, in)
		answered <- answer.Result()
	}()
	select {
	case answer, ok := <-answered:
		if !ok {
			return nil, io.ErrUnexpectedEOF
		}
		answer.Request = r
		return answer, nil
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
}
