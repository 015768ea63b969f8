package copies_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
)

// metadataService stands for EC2's instance metadata service in version 2, which wants a token. With the role "", the
// instance has none. It counts the credentials that it hands out, which have expired at once.
func metadataService(t *testing.T, role string) *atomic.Int64 {
	t.Helper()
	const roles = "/latest/meta-data/iam/security-credentials/"
	var given atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPut && r.URL.Path == "/latest/api/token":
			_, _ = io.WriteString(w, "pass")
		case r.Header.Get("X-Aws-Ec2-Metadata-Token") != "pass":
			w.WriteHeader(http.StatusUnauthorized)
		case role != "" && r.URL.Path == roles:
			_, _ = io.WriteString(w, role)
		case role != "" && r.URL.Path == roles+role:
			_ = json.NewEncoder(w).Encode(map[string]any{"Code": "Success", "AccessKeyId": "tester", "SecretAccessKey": "testsecret",
				"Token": fmt.Sprint("session-", given.Add(1)), "Expiration": time.Now().Add(-time.Hour)})
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	t.Setenv("AWS_EC2_METADATA_SERVICE_ENDPOINT", server.URL+"/")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "false")
	return &given
}

func tryBucket(t *testing.T, cfg *config.Config) error {
	t.Helper()
	place, err := copies.At(cfg, "s3://als")
	if err != nil {
		return err
	}
	return place.Try(t.Context())
}

func TestTheRoleOfTheInstance(t *testing.T) {
	given := metadataService(t, "backups")
	var last atomic.Value
	cfg := inFront(t, s3test.Start(t), func(_ int64, _ http.ResponseWriter, r *http.Request) bool {
		last.Store(r.Header.Get("X-Amz-Security-Token"))
		return false
	})
	cfg.S3.AccessKey, cfg.S3.SecretKey = "", ""
	if err := tryBucket(t, cfg); err != nil || given.Load() < 2 || last.Load() != fmt.Sprint("session-", given.Load()) {
		t.Errorf("%v; the storage got %v last, of %d credentials", err, last.Load(), given.Load())
	}
}

// The config comes first, then the environment, then the role. An error names the keys that were used.
func TestWhereKeysComeFrom(t *testing.T) {
	server := s3test.Start(t)
	for _, tt := range []struct{ name, env, want string }{
		{"the config", "AWS_ACCESS_KEY_ID=other AWS_SECRET_ACCESS_KEY=x", ""},
		{"AWS's variables", "AWS_ACCESS_KEY_ID=tester AWS_SECRET_ACCESS_KEY=testsecret", ""},
		{"MinIO's variables", "MINIO_ACCESS_KEY=tester MINIO_SECRET_KEY=testsecret", ""},
		{"a wrong variable", "AWS_ACCESS_KEY_ID=other AWS_SECRET_ACCESS_KEY=x", "the storage doesn't know AWS_ACCESS_KEY_ID"},
		{"one variable of two", "AWS_ACCESS_KEY_ID=tester", "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY go together"},
		{"no role", "", ": alsbot has no keys for S3, and got none from a role of this host (404 Not Found). Set s3.access_key"},
		{"no metadata", "AWS_EC2_METADATA_DISABLED=true", "(AWS_EC2_METADATA_DISABLED is set). Set s3.access_key"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			metadataService(t, "")
			for variable := range strings.FieldsSeq(tt.env) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv(name, value)
			}
			cfg := &config.Config{S3: server.Config}
			if tt.name != "the config" {
				cfg.S3.AccessKey, cfg.S3.SecretKey = "", ""
			}
			err := tryBucket(t, cfg)
			if said := fmt.Sprint(err); (err == nil) != (tt.want == "") || !strings.Contains(said, tt.want) || strings.Contains(said, "no answer") {
				t.Errorf("%v, want %q", err, tt.want)
			}
		})
	}
}
