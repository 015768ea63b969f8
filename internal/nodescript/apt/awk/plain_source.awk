# apt writes a source as URL/dists/SUITE/ or as URL SUITE. This function makes both the same, and drops a login.
function plain(s) { gsub("://[^/ ]*@", "://", s); gsub("/dists/", "/", s); gsub("[ /]+", "/", s); return s }
