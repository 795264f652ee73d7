#!/bin/sh
# Runs one boot. A line of input causes a reboot, and the end of input a shutdown. The engine has
# its own device files, because crun makes the user of each container the owner of `/dev/null`.
# shellcheck disable=SC2013,SC2086 # the names of controllers are words
set -eu
read -r pid _ < /proc/self/stat
cd root; mkdir -p proc sys dev kit old var/lib/docker
mount --bind ../docker var/lib/docker; mount --bind ../srv srv; mount --bind ../../kit kit
mount -t proc proc proc; mount -o bind,ro proc/sys/kernel proc/sys/kernel
mount -t sysfs -o ro sysfs sys; mount -t tmpfs tmpfs run; mount -t tmpfs -o mode=755 tmpfs dev
mknod -m 666 dev/null c 1 3; mknod -m 666 dev/zero c 1 5; mknod -m 666 dev/urandom c 1 9
at=sys/fs/cgroup
if [ -e /$at/cgroup.controllers ]; then
  mount -t cgroup2 cgroup2 $at; mkdir $at/init
  echo 0 > $at/init/cgroup.procs
  for name in $(cat $at/cgroup.controllers); do echo +$name > $at/cgroup.subtree_control; done
else
  mount -t tmpfs tmpfs $at
  for name in $(cut -d : -f 2 /proc/self/cgroup); do
    mkdir $at/${name#name=}; mount -t cgroup -o $name cgroup $at/${name#name=}
  done
fi
pivot_root . old; cd /; hash -r; busybox umount -l /old; busybox mount --make-rshared /
busybox ip link set lo up
echo 'nameserver 127.0.0.1' > /etc/resolv.conf
rm -f /kit/docker.sock
cp /etc/docker/daemon.json /run
dockerd --config-file /run/daemon.json --pidfile /run/dockerd.pid \
  -H unix:///run/docker.sock -H unix:///kit/docker.sock > /run/log 2>&1 &
until grep -qs 'API listen' /run/log; do
  kill -0 $! || { tail /run/log >&2; exit 1; }
  sleep 0.1
done
echo "$pid"
exec 3<&0; read -r _ <&3 &
wait $! # which takes in orphans
