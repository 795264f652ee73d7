#!/bin/sh
# For each line "position length", punches a hole into descriptor 3, and prints yes or no. It is
# long-lived because Node copies its page tables to start a program: with 600 MB of memory, that
# pauses its threads for as long as writing 100 MB of zeroes takes.
while read -r position length; do
  fallocate --punch-hole --offset "$position" --length "$length" /proc/self/fd/3 2>/dev/null &&
    echo yes || echo no
done
