# Does what systemd and udev would do in the arm64 machine, and then runs the test.
set -e
trap 'poweroff -f' EXIT
export PATH=/usr/sbin:/usr/bin HOME=/root XDG_CACHE_HOME=/opt/cache
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t devtmpfs devtmpfs /dev
mkdir /dev/shm
mount -t tmpfs tmpfs /dev/shm
mount -t tmpfs tmpfs /run
ln -s /proc/self/fd /dev/fd
chgrp kvm /dev/kvm
chmod 660 /dev/kvm
# BusyBox's shell would prefer its own modprobe.
/usr/sbin/modprobe -a tun veth bridge
ip link set lo up
/opt/mycelium/bin/node /opt/mycelium/dist/kvm-test.js
