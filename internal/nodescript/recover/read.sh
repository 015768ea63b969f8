#: name alsbot-recover
# Prints the SHA-256 of a file in one line, and then the file's first bytes.
. recover/parts/begin.sh

sum=$(sha256sum <"$1") || exit
echo "${sum%% *}"
head -c "$2" <"$1"
