# The one program of the Compose guest, for BusyBox's shell. ../init.c has set up network, name
# server and clock, and powers off when this ends. The root is in memory; /usr is the system disk.
# The shell prefers BusyBox's own commands: where Debian's is meant, its path is given.
set -u
. /etc/guest/disks.sh
. /etc/guest/engine.sh
. /etc/guest/host.sh
. /etc/guest/memory.sh
. /etc/guest/volumes.sh

# The console is public, and trusted: the project's output must never reach it.
say() { echo "guest: $*"; }

fail() {
  say "$*"
  power_off
}

# Do not just exit, because init may be configured to restart this script.
power_off() {
  kill -KILL -1
  sync
  # A frozen file system is clean even while it is still mounted.
  for folder in /scratch /data; do fsfreeze --freeze $folder 2> /dev/null; done
  say 'has shut down'
  poweroff -f
}

write_boot_files() {
  mkdir /run/boot
  for word in $(cat /proc/cmdline); do
    case $word in guest.file=*)
      word=${word#*=}
      printf %b "${word#*:}" > "/run/boot/${word%%:*}"
    esac
  done
}

prepare_system() {
  mount -t ext4 -o ro /dev/vdb1 /usr || fail 'cannot mount the system disk'
  mount -t tmpfs -o mode=755 tmpfs /run
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  mount --make-rshared /
  # Each lone packet costs a checkpoint, so ARP checks an old entry along with its next use.
  echo 0 > /proc/sys/net/ipv4/neigh/eth0/delay_first_probe_time
  # When memory runs out, containers go first.
  echo -500 > /proc/self/oom_score_adj
  echo 'PRETTY_NAME="Debian 13 in Mycelium"' > /etc/os-release
  touch /etc/resolv.conf
  mkdir -p /var/log
  syslogd -O /var/log/messages -s 256 -b 1
}

# An emulator translates a program anew for each address at which it is loaded, and the engine
# starts these two some 80 times. They read nothing from outside, so they do without random ones.
fix_addresses() {
  mkdir /run/bin
  for name in iptables modprobe; do
    printf '#!/bin/sh\nexec linux64 -R /usr/sbin/%s "$@"\n' $name > /run/bin/$name
    chmod +x /run/bin/$name
  done
  # The kernel runs /sbin/modprobe. That name must stay, since programs in containers run it too.
  rm /sbin && mkdir /sbin && ln -s /run/bin/modprobe /sbin
  PATH=/run/bin:$PATH
}

# The card on the LAN serves the containers that are on it. The engine publishes ports on every
# interface, also those that are meant for loopback or for a proxy, so it must not forward from it.
close_lan_card() {
  for program in iptables ip6tables; do
    # Containers on a bridge reach IPv6 addresses by this card, and need the replies.
    $program -t mangle -A FORWARD -i eth1 -m conntrack --ctdir REPLY -j RETURN &&
      $program -t mangle -A FORWARD -i eth1 -j DROP || fail 'cannot close the card on the LAN'
  done
}

# The engine removes an ipvlan network only in part while its parent is missing, and then refuses
# a new one for good. A deploy removes that network after the card, so a bridge stands in for it.
stand_in_for_lan_card() {
  grep -qs ipvlan /var/lib/docker/network/files/local-kv.db || return 0
  ip link add eth1 type bridge || say 'cannot stand in for its former card on the LAN'
}

wait_for_power_button() {
  if [ -d /sys/firmware/acpi ]; then
    /run/bin/modprobe -a button evdev
    button=$(grep -l 'Power Button' /sys/class/input/event*/device/name | cut -d / -f 5 | tail -n 1)
    dd if="/dev/input/$button" of=/dev/null bs=24 count=1 status=none
  else
    # QEMU's ARM machine has it on this line, for which Debian's kernel for VMs has no driver.
    gpiomon --quiet --num-events 1 --edges rising --chip 0 3
  fi
}

prepare_system
fix_addresses
map_system
raise_limits
add_devices
add_file_systems
report_free_pages
# A power button press during startup is handled once the disks are mounted.
(wait_for_power_button || { say 'has no power button' && sleep 3650d; }) &
button=$!
write_boot_files
[ -s /run/boot/ca.pem ] || fail 'needs the boot file ca.pem'
mount_disks
say 'disks are mounted'
keep_reserve
[ ! -b /dev/vdc ] || place_volumes
make_identity
watch_memory
mkdir /run/serial
/etc/guest/serial serve /run/serial &
if [ -e /sys/class/net/eth1 ]; then close_lan_card; else stand_in_for_lan_card; fi
load_older_iptables
apply_project_settings
start_engine
start_project &
project=$!
wait $button
say 'shuts down'
kill $project 2> /dev/null
stop_engine
power_off
