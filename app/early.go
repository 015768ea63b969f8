package app

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"alsbot/report"
	"alsbot/runs"
)

// VersionHeader is the header in which a command line says its version.
const VersionHeader = "Alsbot-Version"

// replyTo answers in a form that the calling command line can read. Command lines of early releases send no version, and expect
// advice as a text and data as strings. Later releases can read that form too.
func replyTo(r *http.Request, w http.ResponseWriter, v any, err error) {
	if err == nil && r.Header.Get(VersionHeader) == "" {
		v, err = early(v)
	}
	reply(w, v, err)
}

// replyRun answers with one run. `daily --json` of December 2026 prints the facts of a daily report, which the form of replyTo
// has no place for.
func (ad *admin) replyRun(r *http.Request, w http.ResponseWriter, run runs.Run, err error) {
	if run.Verdict != nil && run.Verdict.Data.Night != nil && ad.callerOf(r) == decemberCaller {
		reply(w, run, err)
		return
	}
	replyTo(r, w, run, err)
}

// replyAudit answers `audit verify`. The command line of November 2026 reads only the number of entries.
func (ad *admin) replyAudit(r *http.Request, w http.ResponseWriter, found runs.Verified, err error) {
	if err == nil && ad.callerOf(r) == novemberCaller {
		reply(w, found.Entries, nil)
		return
	}
	reply(w, found, err)
}

// early converts a value to the JSON form that command lines of early releases can read.
func early(v any) (tree any, err error) {
	b, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	err = d.Decode(&tree)
	return earlyValue("", tree), err
}

// earlyValue converts one decoded JSON value and everything below it. key is the value's key in its parent object.
func earlyValue(key string, v any) any {
	if list, isList := v.([]any); isList {
		for i := range list {
			list[i] = earlyValue("", list[i])
		}
	}
	object, isObject := v.(map[string]any)
	switch {
	case !isObject:
		return v
	// These keys hold advice, which early command lines read as a text.
	case key == "next", key == "mend":
		text, _ := object["text"].(string)
		return text
	case key == "data":
		return earlyData(object)
	case key == "hints": // Only the bot uses hints.
		return nil
	}
	for k := range object {
		object[k] = earlyValue(k, object[k])
	}
	return object
}

// earlyData flattens the data of a verdict into the strings that early command lines read.
func earlyData(data map[string]any) map[string]string {
	flat := map[string]string{}
	for key, v := range data {
		if text, ok := v.(string); ok {
			flat[key] = text
		}
	}
	if roles, ok := data["role_count"].(map[string]any); ok {
		flat["down"] = fmt.Sprint(roles["down"])
		flat["roles"] = fmt.Sprint(roles["text"])
	}
	if patches, ok := data["patch_count"].(map[string]any); ok {
		flat["waiting"] = fmt.Sprint(patches["waiting"])
		flat["urgent"] = fmt.Sprint(patches["urgent"])
		severities, _ := patches["severities"].(map[string]any)
		for name, n := range severities {
			flat["severity-"+name] = fmt.Sprint(n)
		}
	}
	return flat
}

// watch answers monitoring requests over the socket.
func (ad *admin) watch(w http.ResponseWriter, r *http.Request) {
	name := r.URL.Query().Get("cluster")
	seen, err := ad.app.engine.Watched(r.Context(), name)
	if _, isGroup := ad.app.cfg.Group(name); isGroup { // One cluster's alarm would hide the next one's, so each needs its own check.
		_, err = ClusterNamed(ad.app.cfg, name)
	}
	if bad := errors.Join(ad.app.store.Ready(), ad.app.chat.Ready(), ad.app.chat.Posts()); bad != nil {
		seen.NotReady = bad.Error()
	}
	replyTo(r, w, struct {
		report.Cluster
		Early  string        `json:"cluster"` // Early command lines read Name and Limit under these two keys.
		MaxAge time.Duration `json:"max_age"`
	}{seen, seen.Name, seen.Limit}, err)
}
