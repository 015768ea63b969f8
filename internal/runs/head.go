package runs

import (
	"crypto/sha256"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"alsbot/internal/model"
	"alsbot/store"
)

// head contains the fields of a stored run that lists show. It decodes several times faster than a Run.
type head struct {
	ID, Text, Typed       string
	Request               model.Request
	Effect                model.Effect
	By                    Principal
	State                 State
	Asked, Started, Ended time.Time
	Queued                time.Time
	Unresponsive          time.Time `json:"unheard"`
	Settled               *Vote
	Members               []Member
	Trouble               string
	RetryOf               string `json:"retry_of"`
	CatchesUpIn           string `json:"makes_up_in"`
	ForSchedule           string `json:"for_schedule"`
	Verdict               struct {
		Summary  string
		Mistyped bool
	}
}

// Head reads only the fields of a run that lists show, which is faster than Get. It leaves out the plan, the steps and the verdict.
// A run that may be mistyped is returned in full, because Mistyped needs its plan and its verdict.
// Run.Why works on the result, but may return "" if the run is so large that it is stored in parts or compressed.
func Head(tx store.Tx, id string) (Run, bool, error) {
	h, ok, err := store.Bucket[head]{Name: records.Name}.Get(tx, id)
	failedBeforeStart := h.State == Failed && h.Started.IsZero()
	if failedBeforeStart || h.Verdict.Mistyped {
		return Get(tx, id)
	}

	// The result has no verdict, so Trouble carries the explanation that Why would take from the verdict.
	why := Run{State: h.State, Trouble: h.Trouble, Verdict: &model.Verdict{Summary: h.Verdict.Summary}}.Why()
	return Run{
		ID:           h.ID,
		Text:         h.Text,
		Typed:        h.Typed,
		Request:      h.Request,
		Effect:       h.Effect,
		By:           h.By,
		State:        h.State,
		Asked:        h.Asked,
		Started:      h.Started,
		Ended:        h.Ended,
		Queued:       h.Queued,
		Unresponsive: h.Unresponsive,
		Settled:      h.Settled,
		Members:      h.Members,
		Trouble:      why,
		RetryOf:      h.RetryOf,
		CatchesUpIn:  h.CatchesUpIn,
		ForSchedule:  h.ForSchedule,
	}, ok, err
}

// UnmarshalJSON decodes the fields that lists show from the stored record of a run. It caches the result, because lists read the same
// few records again and again.
func (h *head) UnmarshalJSON(record []byte) error {
	key := sha256.Sum256(record)
	if cached, ok := decodedHeads.get(key); ok {
		*h = cached
		return nil
	}

	type fields head // This type has no methods, so decoding it doesn't lead here again.
	if err := json.Unmarshal(record, (*fields)(h)); err != nil {
		return err
	}

	if h.Members == nil { // A run on a group isn't cached. Its members can be large, because each has a verdict.
		decodedHeads.put(key, *h)
	}
	return nil
}

// clone returns a copy of a head that shares nothing that a caller could change. The head must have no members.
func (h head) clone() head {
	h.Request.Args = slices.Clone(h.Request.Args)
	h.Request.Flags = maps.Clone(h.Request.Flags)
	for name, values := range h.Request.Flags {
		h.Request.Flags[name] = slices.Clone(values)
	}
	if h.Settled != nil {
		settled := *h.Settled
		h.Settled = &settled
	}
	return h
}

// maxCachedHeads is how many heads a headCache holds. A full cache starts anew.
const maxCachedHeads = 256

// headCache holds decoded heads. The key is the digest of the whole record, so an entry is never stale, whoever writes the store.
type headCache struct {
	mu    sync.Mutex
	heads map[[sha256.Size]byte]head
}

var decodedHeads = headCache{heads: map[[sha256.Size]byte]head{}}

func (c *headCache) get(key [sha256.Size]byte) (head, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	h, ok := c.heads[key]
	return h.clone(), ok
}

func (c *headCache) put(key [sha256.Size]byte, h head) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.heads) == maxCachedHeads {
		clear(c.heads)
	}
	c.heads[key] = h.clone()
}
