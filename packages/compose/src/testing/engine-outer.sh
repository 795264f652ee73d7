#!/bin/sh
# The outer script creates the in-memory files and the cgroups, and removes both. Under cgroup v1
# the groups are below the caller's, whose limits still apply; v2 gives no controllers to a group
# there.
# shellcheck disable=SC2086,SC2154 # `groups` has words, and the trap sets `group`
set -eu
folder=$1 tree=$2 enter=$3 inner=$4 groups=
trap 'for group in $groups; do find "$group" -depth -type d -delete || :; done
  cd /; umount -l "$folder/memory" || :; rm -r "$folder"' EXIT
cd "$folder"; mkdir memory kit; mount -t tmpfs tmpfs memory; cd memory
mkdir upper work root docker srv
mount -t overlay overlay -o "lowerdir=$tree,upperdir=upper,workdir=work" root
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then groups=/sys/fs/cgroup/${folder##*/}
else
  while IFS=: read -r _ name own; do
    [ -z "$name" ] || groups="$groups /sys/fs/cgroup/${name#name=}${own%/}/${folder##*/}"
  done < /proc/self/cgroup
fi
while unshare --mount --pid --net --uts --ipc --fork sh -c "$enter" sh "$inner" $groups; do :; done
