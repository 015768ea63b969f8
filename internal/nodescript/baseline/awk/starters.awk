# Reads the lines of list_containers, and then the properties of all services. It prints "UNIT WORD" for each word of a command for
# Docker that is the name of a container, or the directory of a Compose project.
/^[{]/ { known = known $0; next }
/^Id=/ { unit = substr($0, 4) }
/^ExecStart=/ { sub(/ ; ignore_errors=.*/, ""); sub(/^[^;]*; /, ""); text = text " " $0 }
/^WorkingDirectory=/ { text = text " " $0 }
!NF && text ~ /argv.*docker/ {
  for (i = split(text, words, /[ =]+/); i > 0; i--) {
    word = words[i]; sub(/\/([^\/]*[.]ya?ml)?$/, "", word)
    if (index(known, "\"Name\":\"/" word "\"") || word != "" && index(known, "\"Project\":\"" word "\"")) print unit, word
  }
}
!NF { text = "" }
