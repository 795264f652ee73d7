# Moves the containers' volumes between the data and the scratch disk, before the engine starts.
# While the data disk has volumes, those are the valid ones. They appear and vanish there by one
# rename, after their copy is durable, so a crash at any point loses nothing.

kept=/data/docker/volumes

has_kept_volumes() { [ -n "$(ls -A $kept 2> /dev/null)" ]; }

# copy_volumes FROM TO: unlike BusyBox's cp, rsync keeps ACLs, extended attributes and holes.
copy_volumes() {
  rm -rf "$2" && mkdir -p "$1" &&
    /usr/bin/rsync -aHAXS --numeric-ids "$1/" "$2" > /run/check 2>&1 && sync -f "$2" && return
  rm -rf "$2"
  return 1
}

# Root's copy would not stop at the reserve, so this compares bytes and inodes beforehand.
has_room_for_volumes() {
  set -- $(stat -f -c '%S %b %f %c %d' /scratch) $(stat -f -c '%S %a %d' /data) \
    $(cat /run/mycelium-reserve/data 2> /dev/null || echo 0 0)
  [ $(($1 * ($2 - $3))) -le $(($6 * $7 - $9)) ] && [ $(($4 - $5)) -le $(($8 - ${10})) ]
}

# Ends the guest once its volumes are on the data disk. The daemon reads the outcome on the console.
gather_volumes() {
  if ! has_kept_volumes; then
    uuid=$(superblock /dev/vdc 104 16)
    [ "$uuid" = "$(cat /data/guest/scratch 2> /dev/null || echo "$uuid")" ] ||
      fail 'cannot copy its volumes, because they are on another host'
    has_room_for_volumes || fail 'cannot fit its volumes on its disk: add a larger --disk'
    copy_volumes /scratch/volumes $kept.new && mv -T $kept.new $kept && sync -f $kept ||
      fail "cannot copy its volumes, which may need a larger --disk: $(head -n 1 /run/check)"
  fi
  say 'the volumes are on the data disk'
  power_off
}

# Naming the scratch disk keeps the containers, and with them their anonymous volumes.
move_volumes_to_scratch() {
  copy_volumes $kept /scratch/volumes &&
    superblock /dev/vdc 104 16 > /data/guest/scratch && sync -f /data &&
    mv -T $kept $kept.old && sync -f /data && rm -rf $kept.old
}

# Puts the volumes on the scratch disk. If they cannot move there, the next boot tries again.
place_volumes() {
  rm -rf $kept.new $kept.old
  [ -e /run/boot/gather-volumes ] && gather_volumes
  has_kept_volumes && move_volumes_to_scratch
  if has_kept_volumes; then
    say "cannot move the volumes to the scratch disk: $(head -n 1 /run/check)"
    touch /run/volumes-kept
  else
    bind /scratch/volumes /var/lib/docker/volumes
  fi
}
