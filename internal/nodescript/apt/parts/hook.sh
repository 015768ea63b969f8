# apt gives this hook what it is about to do, while it holds its locks, and doesn't start dpkg if the hook fails.
# apt finds a hook's settings by its first word. The quoted hook runs in another shell, and other parts read the variables.
# shellcheck disable=SC2016,SC2034
hook='alsbot_hook () { awk "$ALSBOT_HOOK"; }; alsbot_hook'
hook_program=$(cat apt/awk/hook.awk)
