#!/bin/sh
# Waits for the end of its input, and then removes the groups in its arguments with their subgroups.
# Their processes get a minute to end.
# shellcheck disable=SC2015 # the loop ends if either test fails
cat
for group; do
  for _ in $(seq 300); do
    [ -d "$group" ] && ! find "$group" -depth -type d -exec rmdir {} + || break
    sleep 0.2
  done
done
