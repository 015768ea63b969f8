#: name alsbot-revoke
# Removes the lines with the public keys in the arguments from this user's authorized_keys. The file is replaced in one step.
set -e
file=$(readlink -f "$HOME/.ssh/authorized_keys")
for key; do
  if [ -z "$key" ] || ! grep -qsF -- "$key" "$file"; then continue; fi
  cp -p "$file" "$file.alsbot"
  grep -vF -- "$key" "$file" >"$file.alsbot" || [ $? = 1 ]
  mv "$file.alsbot" "$file"
done
