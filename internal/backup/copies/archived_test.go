package copies_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
	"alsbot/internal/model/backups"
)

func TestACopyInArchiveStorageSaysHowItIsThawed(t *testing.T) {
	server := s3test.Start(t)
	cfg := &config.Config{S3: server.Config}
	if _, err := server.Client.PutObject(t.Context(), "als", name, strings.NewReader("data"), 4, minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	one := backups.Copy{Place: "s3://als/" + name, Size: 4}
	expect := func(want string, isDependable bool) {
		t.Helper()
		_, err := copies.Read(t.Context(), cfg, config.Cluster{}, one)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("reading: %v, want %q", err, want)
		}
		if err := copies.Dependable(t.Context(), cfg, config.Cluster{}, one); errors.As(err, new(*copies.ArchivedError)) == isDependable {
			t.Errorf("dependable: %v", err)
		}
		if found, err := copies.Probe(t.Context(), cfg, one, nil); found.Seen != backups.Present {
			t.Errorf("the copy is %q: %v", found.Seen, err)
		}
	}
	for class, want := range map[string]string{"GLACIER": "Days=7", "DEEP_ARCHIVE": "(DEEP_ARCHIVE)", "INTELLIGENT_TIERING": "{}",
		"GLACIER_IR": "", "STANDARD_IA": ""} {
		server.Transition(name, class)
		expect(want, want == "")
	}
	server.Transition(name, "GLACIER")
	expect("aws s3api restore-object --bucket als --key "+name, false)
	_ = server.Client.RestoreObject(t.Context(), "als", name, "", minio.RestoreRequest{Days: new(7)}) // The next line checks its effect.
	expect("is being thawed", false)
	server.Thaw(name)
	expect("", false)
}
