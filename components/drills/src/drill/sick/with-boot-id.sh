#!/bin/sh
# Runs a program that sees the content of the file `$0` as the kernel's boot id.
mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"
