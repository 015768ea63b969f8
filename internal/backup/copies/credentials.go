package copies

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"alsbot/internal/config"
)

// keyNames is how messages name the two halves of the credentials in use.
type keyNames struct{ access, secret string }

// credentialsOf returns the credentials for S3, and how messages name them. It uses the keys of the config. Without any, it uses those
// of the environment, or else those of the role that AWS gives to the host, the container or the pod.
// minio-go's own Chain isn't used: it drops the providers' errors, and then sends requests without a signature.
func credentialsOf(cfg config.S3) (*credentials.Credentials, keyNames, error) {
	if cfg.AccessKey != "" || cfg.SecretKey != "" {
		static := credentials.NewStaticV4(cfg.AccessKey.Reveal(), cfg.SecretKey.Reveal(), "")
		return static, keyNames{"s3.access_key", "s3.secret_key"}, nil
	}

	environments := []struct {
		provider credentials.Provider
		names    keyNames
	}{
		{&credentials.EnvAWS{}, keyNames{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}},
		{&credentials.EnvMinio{}, keyNames{"MINIO_ACCESS_KEY", "MINIO_SECRET_KEY"}},
	}
	for _, env := range environments {
		keys, _ := env.provider.RetrieveWithCredContext(nil) // Reading variables can't fail.
		switch {
		case keys.AccessKeyID != "" && keys.SecretAccessKey != "":
			return credentials.New(env.provider), env.names, nil
		case keys.AccessKeyID != "" || keys.SecretAccessKey != "":
			return nil, keyNames{}, fmt.Errorf("%s and %s go together: set both or none", env.names.access, env.names.secret)
		}
	}

	hostRole, err := newRole(cfg.Region)
	if err != nil {
		return nil, keyNames{}, err
	}
	return credentials.New(hostRole), keyNames{"the key of this host's role", "the role's secret key"}, nil
}

// roleWait is how long a service may take to hand out a role's credentials. Outside AWS, nothing answers.
const roleWait = 10 * time.Second

// role gets the temporary credentials of an AWS role, and new ones before they expire.
type role struct{ *credentials.IAM }

// newRole returns the provider of the credentials of this host's role. It respects the variables with which AWS's own tools move the
// instance metadata service, or switch it off.
func newRole(region string) (role, error) {
	const secure = true
	transport, err := minio.DefaultTransport(secure)
	if err != nil {
		return role{}, err
	}

	if proxy := transport.Proxy; proxy != nil {
		transport.Proxy = func(r *http.Request) (*url.URL, error) {
			// A metadata service must not be reached through a proxy, which would see the credentials or answer with its own.
			if r.URL.Scheme == "http" {
				return nil, nil
			}
			return proxy(r)
		}
	}

	transport.DisableKeepAlives = true
	iam := &credentials.IAM{Client: &http.Client{Transport: transport, Timeout: roleWait}, Region: region}

	// The roles of containers and pods don't come from the instance metadata service.
	isContainer := os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") != "" || os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI") != ""
	if isContainer || os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "" {
		return role{iam}, nil
	}

	if strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true") {
		return role{}, noCredentialsError{errors.New("AWS_EC2_METADATA_DISABLED is set")}
	}
	iam.Endpoint = strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	return role{iam}, nil
}

// RetrieveWithCredContext gets the role's credentials. It wraps a failure in noCredentialsError, which says how to configure keys.
func (r role) RetrieveWithCredContext(credContext *credentials.CredContext) (credentials.Value, error) {
	value, err := r.IAM.RetrieveWithCredContext(credContext)
	if err != nil {
		return value, noCredentialsError{err}
	}
	return value, nil
}

// noCredentialsError says that there are no keys, and why there is no role.
type noCredentialsError struct{ why error }

func (e noCredentialsError) Unwrap() error { return e.why }

func (e noCredentialsError) Error() string {
	return fmt.Sprintf("alsbot has no keys for S3, and got none from a role of this host (%v). Set s3.access_key and s3.secret_key, "+
		"or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the host an instance role", e.why)
}
