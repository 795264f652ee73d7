#!/bin/sh
# usage: first-process.sh LOWER DISK NAS, as the first process of a machine's new namespaces
#
# Prints its process id as the rig sees it, and waits for a line, which says that the machine's
# cable is plugged in. It then mounts the machine's file systems, and becomes systemd.
set -eu
[ $$ = 1 ] || exit 2
read -r pid _ </proc/self/stat
echo "$pid"
read -r _

# usage: bind ro|rw PATH...
bind() {
  mode=$1
  shift
  for path in "$@"; do
    [ ! -e "$path" ] || { mount --bind "$path" "$path" && mount -o "remount,bind,$mode" "$path"; }
  done
}

mount -t overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" overlay "$2/root"
cd "$2/root"
mkdir -p mnt/nas
mount --bind "$3" mnt/nas
mount -t tmpfs -o mode=755,nosuid,nodev tmpfs run

# The machine has only devices that stand for no hardware.
mount -t tmpfs -o mode=755,nosuid tmpfs dev
mkdir dev/net dev/pts dev/shm
for name in full null random tty urandom zero net/tun; do cp -a "/dev/$name" "dev/$name"; done
chmod 666 dev/net/tun
mount -t devpts -o newinstance,gid=5,mode=620,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
mount -t tmpfs -o nosuid,nodev tmpfs dev/shm

# Only the settings of the machine's own network are writable. udev does not start if /sys itself
# is read-only, so each of its directories is protected.
mount -t proc proc proc
mount -t sysfs sysfs sys
bind ro proc/acpi proc/bus proc/fs proc/irq proc/scsi proc/sys proc/sysrq-trigger sys/*
bind rw proc/sys/net sys/devices/virtual/net
mount -t cgroup2 cgroup2 sys/fs/cgroup
cat /proc/sys/kernel/random/uuid >run/boot-id
mount --bind run/boot-id proc/sys/kernel/random/boot_id

pivot_root . .
umount --lazy .
mount --make-rshared /
cd /
exec setpriv --bounding-set "$DROPPED_CAPABILITIES" env -i container=other /lib/systemd/systemd \
  </dev/null >/dev/null
