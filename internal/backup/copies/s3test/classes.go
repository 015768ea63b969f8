package s3test

import (
	"net/http"
	"strings"
	"sync"
)

// classes adds storage classes, as Amazon documents them. HEAD shows an object of any class, and GET refuses an archived one.
type classes struct {
	next    http.Handler
	mu      sync.Mutex
	class   map[string]string // The keys of both maps are the paths of objects.
	restore map[string]string // restore has the header X-Amz-Restore.
}

const (
	thawing = `ongoing-request="true"`
	thawed  = `ongoing-request="false", expiry-date="Fri, 21 Dec 2096 00:00:00 GMT"`
)

func pathOf(object string) string { return "/als/" + strings.TrimPrefix(object, "s3://als/") }

// Transition moves an object of the bucket als to a storage class, as a lifecycle rule does. object is a key or an s3:// URL.
// GLACIER and DEEP_ARCHIVE can't be read, and INTELLIGENT_TIERING stands for the archive tier of that class.
func (s *Server) Transition(object, class string) {
	s.classes.mu.Lock()
	defer s.classes.mu.Unlock()
	s.classes.class[pathOf(object)] = class
	delete(s.classes.restore, pathOf(object))
}

// Thaw makes an archived object readable, as the end of a request to restore it does. The object keeps its class.
func (s *Server) Thaw(object string) {
	s.classes.mu.Lock()
	defer s.classes.mu.Unlock()
	s.classes.restore[pathOf(object)] = thawed
}

func (c *classes) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !c.answers(w, r) {
		c.next.ServeHTTP(w, r)
	}
}

func (c *classes) answers(w http.ResponseWriter, r *http.Request) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	class, restore := c.class[r.URL.Path], c.restore[r.URL.Path]
	isArchived := class == "GLACIER" || class == "DEEP_ARCHIVE" || class == "INTELLIGENT_TIERING"
	switch {
	case class == "":
	case r.URL.Query().Has("restore"):
		c.restore[r.URL.Path] = thawing
		w.WriteHeader(http.StatusAccepted)
		return true
	case r.Method == http.MethodGet && isArchived && restore != thawed:
		refuse(w, http.StatusForbidden, "InvalidObjectState", "The operation is not valid for the object's storage class")
		return true
	case r.Method == http.MethodGet, r.Method == http.MethodHead:
		w.Header().Set("X-Amz-Storage-Class", class)
		if restore != "" {
			w.Header().Set("X-Amz-Restore", restore)
		}
	default: // The object is replaced or removed.
		delete(c.class, r.URL.Path)
		delete(c.restore, r.URL.Path)
	}
	return false
}
