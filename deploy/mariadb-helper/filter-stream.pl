# Copies an xbstream from standard input to standard output, and fails before a path that leaves the backup's
# directory. Not every release of mbstream checks paths. Writes progress lines to descriptor 3.
#
#   perl filter-stream.pl ESTIMATED_BYTES
#
# The format is defined by extra/mariabackup/xbstream_read.cc of the MariaDB server.
use strict;
use warnings;

my ($estimate, $received, $reported) = (shift, 0, 0);
open my $progress, '>&=', 3 or die "error: cannot report progress: $!\n";
open my $discard, '>', '/dev/null' or die "error: cannot open /dev/null: $!\n";

sub take {
    my ($length, $bytes) = @_;
    read(STDIN, $bytes, $length) == $length or die "error: the backup is incomplete\n";
    $received += $length;
    if (time != $reported) {
        $reported = time;
        syswrite $progress, sprintf("progress: %d %d\n", $received, $received > $estimate ? $received : $estimate);
    }
    return $bytes;
}

# Accepts FILE and DIRECTORY/FILE. MariaDB would expand a leading tilde.
sub take_path {
    my $length = unpack 'V', take(4);
    my $path = $length < 512 ? take($length) : '';
    my $name = qr{(?!\.\.|~)[^/\0-\x1f]+};
    $path =~ m{\A(\./+)*($name/+)?$name\z} or die "error: the backup has the invalid path '$path'\n";
    return $path;
}

until (eof STDIN) {
    my $header = take(10);
    # payload, end of file, rename, delete, seek
    my ($type) = $header =~ /\AXBSTCK01.([PERDS])\z/s or die "error: the backup is not an xbstream\n";
    my $path = take_path();
    # mariadb-backup takes a directory such as .cache for a schema, but mbstream rejects its name
    select($path =~ m{\A\.[^/]} ? $discard : \*STDOUT);
    print $header, pack('V/a', $path);
    print pack('V/a', take_path()) if $type eq 'R';
    print take(8) if $type eq 'S';
    next if $type ne 'P';

    my $fields = take(20);    # length, offset, checksum
    my ($left, $high) = unpack 'VV', $fields;
    $high == 0 && $left <= 2**28 or die "error: the backup has a chunk of more than 256 MiB\n";    # mbstream buffers it
    print $fields;
    for (; $left > 0; $left -= 65536) {
        print take($left < 65536 ? $left : 65536);
    }
}
