#!/bin/sh
# Waits for the end of its input, then thaws the disks in the directory $1 that are still in use.
cat
for image in "$1"/*.img; do
  for device in $(losetup --associated "$image" --noheadings --output NAME); do
    mount "$device" "${image%.img}" && fsfreeze --unfreeze "${image%.img}"
  done
done
