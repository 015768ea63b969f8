# Runs restic with the variables in the one line of its input. They come that way because sudo writes arguments and variables into its log.
# The first argument is "", or a directory with the copies of copies.sh. Each copy is then mounted over its original.
use Fcntl;
my $work = shift;
my $variables = <STDIN>;
open STDIN, "<", "/dev/null";
if ($work ne "") {
  open my $list, "<", "$work/copied" or die "$work/copied: $!\n";
  while (my $live = <$list>) {
    chomp $live;
    # The file's owner may have made a link meanwhile, and must not choose what root mounts over. So the mount goes to an open file.
    my $only_path = 010000000;
    sysopen my $file, $live, $only_path | O_NOFOLLOW or next;
    my $opened = "/proc/$$/fd/" . fileno $file;
    -f $file || -d _ and readlink($opened) eq $live or next;
    # Since util-linux 2.39, mount uses a system call that doesn't follow a link in /proc. The variable asks for the older call.
    local $ENV{LIBMOUNT_FORCE_MOUNT2} = "always";
    my $copy = "$work/tree$live";
    system("mount", "--no-canonicalize", "--bind", $copy, $opened);
    # A mount may succeed and cover only the link. restic would then read the live file, so the path itself must lead to the copy.
    my ($seen, $wanted) = map { join " ", (lstat)[0, 1] } $live, $copy;
    $seen ne "" and $seen eq $wanted or die "the copy of $live couldn't be mounted\n";
  }
}
# Blanks divide the variables, so a blank in a value comes as a tab.
/^([^=]+)=(.*)/ and $ENV{$1} = $2 =~ tr/\t/ /r for split /[ \n]/, $variables;
exec "restic", @ARGV or die "restic: $!\n";
