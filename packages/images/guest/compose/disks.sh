# The disks that the guest writes to: vda for data, and vdc, if it is there, for volumes.

# superblock DEVICE OFFSET BYTES: a field of ext4's superblock, in hexadecimal digits
superblock() { xxd -p -s $((1024 + $2)) -l "$3" "$1"; }

# Creates a file system, or repairs an existing one. e2fsck exits below 4 if it is sound.
check_disk() {
  magic=$(superblock "$1" 56 2)
  if [ "$magic" = 53ef ]; then
    e2fsck -p "$1"
    [ $? -lt 4 ] && return
    e2fsck -y "$1"
  elif [ "$(xxd -p -s $((32768 * 4096 + 56)) -l 2 "$1")" = 53ef ]; then
    # The disk is not blank if it has a backup superblock.
    e2fsck -y -B 4096 -b 32768 "$1"
  else
    # Without prezeroed, the kernel writes zeroes for minutes, and all go to the standbys.
    [ "$magic" = 0000 ] &&
      /usr/sbin/mke2fs -q -F -t ext4 -T default -m 0 -E nodiscard,assume_storage_prezeroed=1 "$1"
    return
  fi
  [ $? -lt 4 ]
}

# Gives a file system project quotas, also one that an older system made. It fails on a full one.
enable_quota() {
  [ "$(superblock "$1" 620 4)" != 00000000 ] || /usr/sbin/tune2fs -Q prjquota "$1"
}

# mount_disk DEVICE FOLDER
mount_disk() {
  check_disk "$1" > /run/check 2>&1 || fail "cannot use the disk for $2: $(tail -n 3 /run/check)"
  mkdir "$2"
  options=noatime,discard,noinit_itable,errors=panic
  enable_quota "$1" > /run/check 2>&1 && options=$options,prjquota ||
    say "cannot enable quotas on $2: $(tail -n 1 /run/check)"
  mount -t ext4 -o $options "$1" "$2" || fail "cannot mount $2"
  mount --make-private "$2"
  resize2fs "$1" > /run/check 2>&1 || say "cannot grow $2: $(tail -n 1 /run/check)"
}

bind() {
  mkdir -p "$1" "$2" && mount --bind "$1" "$2" || fail "cannot mount $2"
}

# A checkpoint must wait for all requests that the guest has queued, and then send their data. So
# the disk queues 512 KiB at most. Only a guest with checkpoints gets a device with a short queue.
shorten_queue() {
  [ "$(cat /sys/block/vda/mq/0/nr_tags)" -le 32 ] || return 0
  { echo 64 > /sys/block/vda/queue/max_sectors_kb && echo 8 > /sys/block/vda/queue/nr_requests; } \
    2> /run/check || say "cannot shorten the queue of its disk: $(tail -n 1 /run/check)"
}

mount_disks() {
  load_modules disks
  shorten_queue
  ln -s /proc/mounts /etc/mtab
  mount_disk /dev/vda /data
  superblock /dev/vda 104 16 > /etc/machine-id
  bind /data/docker /var/lib/docker
  bind /data/srv /srv
  mkdir -p /srv/project
  mkdir -p -m 700 /srv/mycelium /data/guest
  [ ! -b /dev/vdc ] || mount_disk /dev/vdc /scratch
}

# Keeps a part of each disk for the engine. See ../reserve.c.
keep_reserve() {
  mkdir -p -m 710 /var/lib/docker/overlay2 /run/mycelium-reserve
  /etc/guest/wrappers reserve 2> /run/check || say "keeps no reserve: $(tail -n 1 /run/check)"
}
