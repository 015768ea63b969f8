#: name alsbot-recover
# Prints the real path of the backup directory, and then the size, the time and the name of each file there. NUL ends each entry.
. recover/parts/begin.sh

cd || exit
[ -e "${1:-.}" ] || exit 0
cd -- "${1:-.}" || exit
printf '%s\0' "$(pwd -P)"
find . -mindepth 1 -maxdepth 1 -type f -printf '%s %Ts %f\0'
