#: name alsbot-look
. archive/export_probe.sh

if [ -f "$real/$name" ] && [ ! -L "$real/$name" ] && [ "$(wc -c <"$real/$name" | tr -d ' ')" = "$4" ]; then
  say sha256 "$(sha256sum <"$real/$name" | cut -b 1-64)"
fi
