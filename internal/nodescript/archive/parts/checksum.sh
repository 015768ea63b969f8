# $sha256 is a command that prints the SHA-256 of its input as the first word of a line.
# Before Debian 13, sha256sum doesn't use the processor's instructions for that, and takes two or three times as long as openssl.
# shellcheck disable=SC2034 # The files that follow use the variable.
if command -v openssl >/dev/null; then sha256='openssl dgst -sha256 -r'; else sha256=sha256sum; fi
