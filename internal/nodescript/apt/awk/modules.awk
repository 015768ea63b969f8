# Reads lines "TIME FILE" about dpkg's lists of files, and prints the lines that list_modules in modules.sh describes. If the variable
# only has names of packages, it reads only their lists. Examples, and the plugins of debuggers and editors, run in no service.
BEGIN {
  for (i = split(languages, all, " "); i > 0; i--) {
    split(all[i], language, "=")
    for (j = split(language[1], endings, "|"); j > 0; j--) interpreters[endings[j]] = language[2]
  }
  gsub(/:[^ ]*/, "", only)
}
{ name = $2; sub(/.*\//, "", name); sub(/(:.*)?[.]list$/, "", name) }
only != "" && !index(" " only " ", " " name " ") { next }
{
  while ((getline path <$2) > 0) {
    ending = path; sub(/.*[.]/, "", ending)
    if (!(ending in interpreters) || path ~ /^\/usr\/share\/(doc|apport|bug|gdb|gcc|lintian|vim)\//) continue
    if (!said[name, interpreters[ending]]++) print "module", name, $1, interpreters[ending]
  }
  close($2)
}
