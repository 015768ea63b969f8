# A search for one file works in this directory, which sweep removes. What it has unpacked is in $search/found.
# shellcheck disable=SC2154,SC2034 # The files before and after this one share the variables.
search=$(local_dir)/.alsbot-$tag-$run-search
