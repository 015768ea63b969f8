# Prints an archive of some paths of a Debian root, with two shells and the libraries that they all need. It runs inside that root.
# shellcheck disable=SC2046,SC2086 # The paths have no blanks.
set -eu
set -- $1 /bin/dash /bin/bash /usr/bin/locale /usr/lib/locale /lib/*/libdl.so.2 /lib/*/libm.so.6 /lib/*/libpthread.so.0 /lib/*/librt.so.1 \
	/lib/*/libresolv.so.2
libraries=$(ldd $(find "$@" -type f '(' -perm -1 -o -name '*.so' ')' ! -name 'llvm*') 2>&1 |
	grep -o '/[^ ]* (0x' | cut -d ' ' -f 1 | sort -u)
tar -ch --hard-dereference --exclude='llvm*' --exclude=bitcode --ignore-failed-read "$@" $libraries
