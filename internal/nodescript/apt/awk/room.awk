# Reports each filesystem that lacks the room for an installation, and then fails. Lines "-" divide the input into the installed
# packages, the files in /boot, the output of apt-cache show, and that of df for the directories in the variable places.
# The variable download is 1 if the packages still have to be downloaded.
BEGIN { split("packages images shown disks", parts, " "); part = parts[++at]; split(places, place, " ") }
$0 == "-" { part = parts[++at]; next }
part == "packages" { have[$1] = 1 }
part == "images" && /^vmlinuz/ && $NF > image { image = $NF }
part == "images" && /^initrd/ && $NF > initrd { initrd = $NF }
part == "shown" && /^Package: / { new = !($2 in have); if ($2 ~ /^linux-image-/) kernel = 1 }
part == "shown" && /^Size: / { fetched += download * $2 / 1024 }
part == "shown" && /^Installed-Size: / { if (new) added += $2; else if ($2 > largest) largest = $2 }
part == "disks" && (dir = place[row++]) != "" {
  free[$NF] = $4; need[$NF] += 1024
  if (dir ~ /boot.$/) need[$NF] += initrd + kernel * (image + initrd)
  if (dir ~ /usr.$/) need[$NF] += added + largest
  if (dir ~ /apt$/) need[$NF] += fetched
}
END {
  for (disk in free) if (free[disk] < need[disk]) { printf "apt:problem full %s %d %d\n", disk, free[disk], need[disk]; full = 1 }
  exit full
}
