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

// credentialsOf returns the keys of the config. Without any, it returns those of the environment, or else those of the
// role that AWS gives to the host, the container or the pod. minio-go's own Chain isn't used: it drops the providers'
// errors, and then sends requests without a signature.
func credentialsOf(s config.S3) (*credentials.Credentials, keyNames, error) {
	if s.AccessKey != "" || s.SecretKey != "" {
		return credentials.NewStaticV4(s.AccessKey.Reveal(), s.SecretKey.Reveal(), ""), keyNames{"s3.access_key", "s3.secret_key"}, nil
	}

	for _, env := range []struct {
		credentials.Provider
		keyNames
	}{
		{&credentials.EnvAWS{}, keyNames{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"}},
		{&credentials.EnvMinio{}, keyNames{"MINIO_ACCESS_KEY", "MINIO_SECRET_KEY"}},
	} {
		switch v, _ := env.RetrieveWithCredContext(nil); { // reading variables can't fail
		case v.AccessKeyID != "" && v.SecretAccessKey != "":
			return credentials.New(env.Provider), env.keyNames, nil
		case v.AccessKeyID != "" || v.SecretAccessKey != "":
			return nil, keyNames{}, fmt.Errorf("%s and %s go together: set both or none", env.access, env.secret)
		}
	}

	r, err := newRole(s.Region)
	if err != nil {
		return nil, keyNames{}, err
	}
	return credentials.New(r), keyNames{"the key of this host's role", "the role's secret key"}, nil
}

// roleWait is how long a service may take to hand out a role's credentials. Outside AWS, nothing answers.
const roleWait = 10 * time.Second

// role gets the temporary credentials of an AWS role, and new ones before they expire.
type role struct{ *credentials.IAM }

// newRole heeds the variables with which AWS's own tools move the instance metadata service, or switch it off.
func newRole(region string) (role, error) {
	transport, err := minio.DefaultTransport(true)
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
	container := os.Getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") + os.Getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	switch {
	case container != "" || os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE") != "":
	case strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return role{}, noCredentialsError{errors.New("AWS_EC2_METADATA_DISABLED is set")}
	default:
		iam.Endpoint = strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")
	}

	return role{iam}, nil
}

func (r role) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	v, err := r.IAM.RetrieveWithCredContext(cc)
	if err != nil {
		return v, noCredentialsError{err}
	}
	return v, nil
}

// noCredentialsError says that there are no keys, and why there is no role.
type noCredentialsError struct{ why error }

func (e noCredentialsError) Unwrap() error { return e.why }

func (e noCredentialsError) Error() string {
	return fmt.Sprintf("alsbot has no keys for S3, and got none from a role of this host (%v). Set s3.access_key and s3.secret_key, "+
		"or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the host an instance role", e.why)
}
