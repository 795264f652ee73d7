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

# load_modules GROUP: loads the modules that ../../src/compose/boot-files.ts has prepared, once
load_modules() {
  [ -d "/etc/guest/modules/$1" ] || return 0
  for file in "/etc/guest/modules/$1"/*; do insmod "$file" || say "cannot load ${file##*/}"; done
  rm -r "/etc/guest/modules/$1"
}

mount_system() {
  map_system && return
  load_modules disks
  mount -t ext4 -o ro /dev/vdb1 /usr || fail 'cannot mount the system disk'
}

# ../wrappers.c says what each of these names does.
install_wrappers() {
  mkdir /run/bin /run/firewall
  for name in bin/crun bin/runc bin/iptables bin/modprobe hook; do
    ln -s /etc/guest/wrappers /run/$name
  done
  touch /run/firewall/filter /run/firewall/nat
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
    load_modules button
    button=$(grep -l 'Power Button' /sys/class/input/event*/device/name | cut -d / -f 5 | tail -n 1)
    dd if="/dev/input/$button" of=/dev/null bs=24 count=1 status=none
  else
    # QEMU's ARM machine has it on this line, for which Debian's kernel for VMs has no driver.
    gpiomon --quiet --num-events 1 --edges rising --chip 0 3
  fi
}

prepare_system
mount_system
install_wrappers
load_modules engine
raise_limits
add_devices
add_file_systems
report_free_pages
# A power button press during startup is handled once the disks are mounted.
(wait_for_power_button || { say 'has no power button' && sleep 3650d; }) &
button=$!
write_boot_files
[ -s /run/boot/ca.pem ] || fail 'needs the boot file ca.pem'
start_engine
# In a failover, the guest may wait here for the lease. All that needs no disk belongs above.
mount_disks
say 'disks are mounted'
keep_reserve
[ ! -b /dev/vdc ] || place_volumes
make_identity
watch_memory
mkdir /run/serial
/etc/guest/serial serve /run/serial &
if [ -e /sys/class/net/eth1 ]; then close_lan_card; else stand_in_for_lan_card; fi
apply_project_settings
start_project &
project=$!
wait $button
say 'shuts down'
kill $project 2> /dev/null
stop_engine
power_off
