#!/bin/sh
# Enters the cgroups, and makes them the roots of the engine's cgroup namespace.
set -eu
inner=$1; shift
for group; do
  [ ! -d "$group" ] || find "$group" -depth -type d -delete
  mkdir "$group"
  for file in cpuset.cpus cpuset.mems; do
    [ ! -e "$group/../$file" ] || cat "$group/../$file" > "$group/$file"
  done
  echo 0 > "$group/cgroup.procs"
done
exec unshare --cgroup sh -c "$inner"
