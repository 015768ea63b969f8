package copies_test

import (
	"errors"
	"testing"

	"alsbot/internal/backup/copies"
	"alsbot/internal/backup/copies/offsite"
	"alsbot/internal/backup/copies/s3test"
	"alsbot/internal/config"
)

func TestABucketThatDeletesNothingCanBeTestedAgain(t *testing.T) {
	for _, protection := range []s3test.Protection{s3test.NoDelete, s3test.CreateOnly, s3test.BucketLock} {
		server := s3test.Start(t)
		server.Protect(protection)
		place, err := offsite.Open(&config.Config{S3: server.Config}, "s3://als/web")
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if check, probe := place.Try(t.Context()), place.TryWriting(t.Context()); !errors.Is(check, copies.ErrUndeletable) || probe != nil {
				t.Errorf("protection %d: the check says %v, and the probe %v", protection, check, probe)
			}
		}
	}
}
