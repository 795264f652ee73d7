#!/usr/bin/perl
# Sets any speed, which `stty` can only since coreutils 9.8. It reads the kernel's `termios2` with
# TCGETS2, replaces both speeds in `c_cflag` by BOTHER, and writes it with TCSETS2. The numbers are
# the same on x86-64 and arm64. Every Debian and Ubuntu has Perl.
use strict;
my ($path, $flags, $baud) = @ARGV;
my $line = "\0" x 44;
sysopen(my $tty, $path, $flags) or die "$!\n";
ioctl($tty, 0x802c542a, $line) or die "$!\n";
substr($line, 8, 4) = pack("L", unpack("x8 L", $line) & ~0x100f100f | 0x1000);
substr($line, 36, 8) = pack("L L", $baud, $baud);
ioctl($tty, 0x402c542b, $line) or die "the speed $baud cannot be set: $!\n";
