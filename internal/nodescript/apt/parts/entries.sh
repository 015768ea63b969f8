# A changelog is untrusted text, and may be huge. Only IDs, versions and dates leave the node.

# Prints the path of the changelog of the installed package $1. It fails if there is none.
changelog_of() {
  for path in "/usr/share/doc/$1/changelog.Debian.gz" "/usr/share/doc/$1/changelog.gz"; do
    if [ -r "$path" ]; then echo "$path"; return; fi
  done
  return 1
}

# Reads a compressed changelog, and prints its entries down to the version $1 or $2. If $3 is a CVE ID, it prints no other ID.
#   entry SOURCE VERSION SUITE   begins an entry
#   cve ID, date DATE            belong to the entry before them
#   reached                      says that nothing above those versions is missing
entries() {
  gzip -dc 2>/dev/null | head -c 67108864 | cut -b 1-5000 | awk -v from="$1" -v old="$2" -v wanted="$3" -f apt/awk/entries.awk
}
