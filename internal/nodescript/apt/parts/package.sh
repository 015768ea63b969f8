# This is the beginning of the scripts that root runs on the kept packages. They set $native, and read the variables.
# shellcheck disable=SC2034,SC2154
LC_ALL=C LANGUAGE=''
export LC_ALL LANGUAGE

# Sets $package to the name by which dpkg knows the package $1, $entry to its status, $controls to its control files, and $scripts to
# the maintainer scripts among them. dpkg refuses a bare name if a package is installed in two architectures.
find_package() {
  for package in "$1" "$1:$native" ''; do
    [ -n "$package" ] || return
    entry=$(dpkg-query -s "$package" 2>/dev/null) && break
  done
  controls=$(dpkg-query --control-path "$package") || return
  scripts=''
  for file in $controls; do
    case $file in *.preinst | *.postinst | *.prerm | *.postrm | *.config) scripts="$scripts $file" ;; esac
  done
}

# Sets $stem to the name of the kept files of the package $1 in the version $2. apt ignores a deb with a colon in its name, in silence.
name_files() {
  stem=$1_$2
  while [ "$stem" != "${stem#*:}" ]; do stem=${stem%%:*}_${stem#*:}; done
}
