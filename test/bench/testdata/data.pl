# Makes the data of a shop. The same seed gives the same data.
#
#   perl data.pl SEED rows TABLE COUNT       prints rows for one table of shop.sql, with tabs between their values
#   perl data.pl SEED uploads FOLDER BYTES   writes photos, thumbnails and invoices into a folder
#
# The texts are real English, from the licences of the host's packages. Random bytes stand for photos, which don't compress either.
use strict;
use File::Path "make_path";
use POSIX "strftime";

my ($seed, $what, $where, $amount) = @ARGV;
srand $seed;
my @words = map { open my $file, "<", $_; map /[A-Za-z]+[,.]?/g, <$file> } sort glob "/usr/share/doc/*/copyright";

sub any { $_[rand @_] }
sub word { lc($words[rand @words]) =~ tr/,.//dr }
sub text { my $start = int rand @words - 1000; join " ", map { rand() < 0.8 ? $_ : word() } @words[$start .. $start + 5 + rand shift] }
sub token { join "", map { sprintf "%08x", rand 2**32 } 1 .. shift }
sub moment { strftime "%F %T", gmtime 1.7e9 + 40 * shift() + rand 40 }

my %row_of = (
  customers => sub { ucfirst word() . " " . ucfirst word(), word() . int(rand 1e4) . "@" . word() . ".example", token(8) },
  orders => sub { 1 + int rand $amount / 5, any(qw(paid paid paid sent sent open cancelled)), sprintf("%.2f", rand 400), text(6) },
  reviews => sub { 1 + int rand $amount, 1 + int rand 5, text(150) },
  events => sub {
    any(qw(view view view search basket login)),
      sprintf '{"session": "%s", "path": "/%s/%s", "ip": "10.%d.%d.%d", "ms": %d}', token(3), word(), word(), map rand 255, 1 .. 4;
  },
);

if ($what eq "rows") {
  print join("\t", $_, moment($_), $row_of{$where}->()), "\n" for 1 .. $amount;
  exit;
}

open my $noise, "<", "/dev/urandom" or die;
for (my ($number, $written) = (0, 0); $written < $amount; $number++) {
  my $folder = sprintf "%s/%03d", $where, $number / 50;
  make_path $folder;
  read $noise, my $photo, 50e3 + rand 500e3;
  my $thumbnail = reverse substr $photo, 0, 9000;
  my %files = ("photo-$number.jpg" => $photo, "thumb-$number.jpg" => $thumbnail, "invoice-$number.html" => text(900));
  for my $name (keys %files) {
    open my $file, ">", "$folder/$name" or die;
    print $file $files{$name};
    $written += length $files{$name};
  }
}
