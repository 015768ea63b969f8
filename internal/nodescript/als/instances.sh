#: name alsbot-instances
# Prints how many containers run on a DEA. Each instance of an app is one, and kato doesn't list them.
# shellcheck disable=SC2086 # Each ID is a word.
ids=$(docker ps -q 2>/dev/null || sudo -n docker ps -q) || exit
set -- $ids
echo "instances=$#"
