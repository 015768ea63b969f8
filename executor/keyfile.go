package executor

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strings"

	"golang.org/x/crypto/ssh"

	"alsbot/internal/text/shell"
)

// keyFile is the content of a file with a private key, a public key or a certificate.
type keyFile struct {
	public ssh.PublicKey
	signer ssh.Signer // signer is nil if only an SSH agent can sign with the key.
	// whyAgent is a clause that says why there is no signer.
	whyAgent string
}

// readKeyFile reads a key. It refuses a DSA key, and a private key that others can read.
func readKeyFile(file string) (keyFile, *Error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return keyFile{}, unreadableKey(file, err)
	}
	if isDSAFile(text) {
		return keyFile{}, refuseDSALogin(file, "it is a DSA key")
	}

	public, err := parsePublicKey(text)
	if err == nil && !bytes.Contains(text, []byte("PRIVATE KEY-----")) {
		return keyFile{public: public, whyAgent: "it is a public key"}, nil
	}

	info, err := os.Stat(file)
	if err != nil {
		return keyFile{}, unreadableKey(file, err)
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return keyFile{}, keyError(file, fmt.Sprintf("others can read it (mode %04o)", mode), nil).
			advised("run %s", "chmod 600 "+shell.Names(file))
	}

	signer, err := ssh.ParsePrivateKey(text)
	if err == nil {
		return keyFile{public: signer.PublicKey(), signer: signer}, nil
	}

	locked, isLocked := errors.AsType[*ssh.PassphraseMissingError](err)
	if !isLocked {
		return keyFile{}, keyError(file, "it isn't a readable private key: "+err.Error(), err).advised("make one with %s", "ssh-keygen -t ecdsa")
	}

	public = locked.PublicKey
	if public == nil { // The older format encrypts the public half too.
		if public, err = readPublicKey(file + ".pub"); err != nil {
			const cause = "it has a passphrase, and alsbot needs its public half to find it in the SSH agent: "
			return keyFile{}, keyError(file, cause+err.Error(), err).
				advised("run %s", fmt.Sprintf("ssh-keygen -y -f %s >%[1]s.pub", shell.Names(file)))
		}
	}

	return keyFile{public: public, whyAgent: "it has a passphrase"}, nil
}

// keyError returns a Setup error about the key in file. If file is "", the error is about the search for a key.
func keyError(file, cause string, err error) *Error {
	if file == "" {
		return &Error{Kind: Setup, Doing: "looking for a key", Cause: cause, Err: err}
	}
	return &Error{Kind: Setup, Doing: "reading identity_file " + file, Cause: cause, Err: err}
}

// unreadableKey returns the error, with advice, for a key file that can't be opened.
func unreadableKey(file string, err error) *Error {
	if errors.Is(err, os.ErrNotExist) {
		return keyError(file, "there is no such file", err).
			advised("make a key with %s, or correct the path in the config", "ssh-keygen -t ecdsa -f "+shell.Names(file))
	}
	return keyError(file, err.Error(), err).advised("let alsbot's user read it, or correct the path in the config")
}

func readPublicKey(file string) (ssh.PublicKey, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	return parsePublicKey(text)
}

// privateFile returns the name of the private key, also if file is a public key or a certificate.
func privateFile(file string) string {
	return strings.TrimSuffix(strings.TrimSuffix(file, "-cert.pub"), ".pub")
}

// certificateFile returns the path at which ssh expects the certificate of a key: KEY-cert.pub.
func certificateFile(file string) string { return privateFile(file) + "-cert.pub" }

// signerFor returns a signer that offers a key or a certificate, or nil if none of the signers has its private half.
func signerFor(key ssh.PublicKey, signers []ssh.Signer) ssh.Signer {
	for _, s := range signers {
		if sameKey(s.PublicKey(), key) {
			return s
		}
	}

	if cert, isParsed := key.(*ssh.Certificate); isParsed {
		for _, s := range signers {
			if signer, err := ssh.NewCertSigner(cert, s); err == nil {
				return signer
			}
		}
		return nil
	}

	// key may be a certificate that the library can't parse, because its authority has a DSA key.
	for _, s := range signers {
		if signer, ok := s.(ssh.AlgorithmSigner); ok && certifies(key, s.PublicKey()) {
			return certifiedSigner{signer, key}
		}
	}

	return nil
}
