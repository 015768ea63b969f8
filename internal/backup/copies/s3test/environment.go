package s3test

import (
	"os"
	"strings"
)

// Isolate keeps this process and its children from the credentials of the machine that runs the tests. Without
// keys, alsbot would use those of the environment, or ask the instance metadata service. Call it in TestMain.
func Isolate() {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") || strings.HasPrefix(name, "MINIO_") {
			_ = os.Unsetenv(name) // fails for no name that is set
		}
	}
	_ = os.Setenv("AWS_EC2_METADATA_DISABLED", "true") // a valid name
}
