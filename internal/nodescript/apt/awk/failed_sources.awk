# Follows plain_source.awk. It reads "source PREFIX URL" for each source, and then the output of apt-get update.
# It prints "PREFIX URL REASON" for each source that has failed. It fails if there is no error, or if one belongs to no source.
$1 == "source" { prefix[$3] = $2 }
/^[EW]: Some index files failed/ { next }
/^E: |^W: .*(Failed to fetch|GPG error|signature verification)/ {
  found = ""
  for (url in prefix) if (index(plain($0), plain(url)) && length(url) > length(found)) found = url
  sub(/^W: .*Release: |^[EW]: Failed to fetch [^ ]* */, "")
  sub(/^(OpenPGP signature verification failed: )?Sub-process .* error message is: /, "")
  if (found == "") stray = 1
  else if (!named[found]++) print prefix[found], found, $0
  any = 1
}
END { exit stray || !any }
