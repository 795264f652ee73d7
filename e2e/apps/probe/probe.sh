#!/bin/sh
# usage: probe.sh SERVICE
#
# Prints what the container of a service of compose.yaml gets from its host. Each line has a name,
# a tab and a value. Run the services in the order of that file, since each may load modules.

# BusyBox's shell would prefer its own, smaller versions of these.
ip() { /bin/ip "$@"; }
tc() { /sbin/tc "$@"; }

# report NAME COMMAND...: prints whether the command succeeds
report() {
  name=$1
  shift
  if "$@" > /dev/null 2>&1; then value=works; else value=fails; fi
  printf '%s\t%s\n' "$name" "$value"
}

# each KIND: turns lines of "NAME VALUE..." into lines of the probe. A name alone is "present".
each() {
  awk -v kind="$1" '{ name = $1; $1 = ""; print kind " " name "\t" (NF > 1 ? substr($0, 2) : "present") }'
}

settings() {
  # Counters and random values are no settings, and each host has other interfaces.
  find /proc/sys -type f -perm -600 | grep -vE '/(conf|neigh)/(e|docker|br-|veth|lo/)' |
    xargs grep -s -m 1 . | sed 's|^/proc/sys/||; s|:| |' |
    awk '{ gsub("/", ".", $1); print }' | each "$1"
}

mounts() {
  awk '{ split($4, options, ","); print $2, $3, options[1] }' "$1"
}

plain() {
  sed -n 's/^flags.*: //p' /proc/cpuinfo | head -n 1 | tr ' ' '\n' | each cpu
  sed -n 's/^Max //p' /proc/self/limits | sed -E 's/([a-z]) ([a-z])/\1-\2/g' | each limit
  grep -E '^(Cap|Seccomp:|NoNewPrivs|Umask)' /proc/self/status | tr -d : | each process
  echo "oom_score_adj $(cat /proc/self/oom_score_adj)" | each process
  echo "shm $(df -m /dev/shm | awk 'END { print $2 }')" | each size
  find /dev -maxdepth 1 -mindepth 1 | each 'container device'
  mounts /proc/mounts | grep -v '^/probe.sh' | each 'container mount'
  tr ' ' '\n' < /sys/fs/cgroup/cgroup.controllers | each 'cgroup controller'
  for file in pids.max memory.max memory.swap.max cpu.max cpu.weight; do
    echo "$file $(cat /sys/fs/cgroup/$file)"
  done | each cgroup
  settings 'container setting' | grep '^container setting net\.'
}

# tables KIND: tries each table with each program
tables() {
  for program in iptables-legacy ip6tables-legacy iptables-nft ip6tables-nft; do
    for table in filter nat mangle raw; do
      report "$1 $program $table" $program -t $table -A OUTPUT -m comment --comment probe
    done
  done
}

network() {
  for type in dummy veth bridge bond ifb wireguard vcan 'vrf table 5' 'vxlan id 5 dstport 4789' \
    'geneve id 5 remote 192.0.2.1' 'gre remote 192.0.2.1' 'ipip remote 192.0.2.1' \
    'sit remote 192.0.2.1' 'ip6tnl remote 2001:db8::1' 'xfrm if_id 5'; do
    # shellcheck disable=SC2086 # a type has several words
    report "link ${type%% *}" ip link add "p-${type%% *}" type $type
  done
  for type in macvlan ipvlan 'vlan id 5'; do
    ip link add "u-${type%% *}" type dummy
    # shellcheck disable=SC2086
    report "link ${type%% *}" ip link add link "u-${type%% *}" name "p-${type%% *}" type $type
  done
  for queue in fq fq_codel cake htb netem; do
    report "queue $queue" tc qdisc replace dev p-dummy root $queue
  done
  report 'rule by mark' ip rule add fwmark 5 table 5
  report 'ipsec policy' ip xfrm policy add src 192.0.2.1 dst 192.0.2.2 dir out
  tables NET_ADMIN
}

loader() {
  tables SYS_MODULE
}

can_mount() {
  ! busybox mount -t "$1" none /mnt 2>&1 | grep -q 'No such device'
}

can_open() {
  (: < "$1")
}

host() {
  settings setting
  find /dev -maxdepth 2 \( -type c -o -type b \) | each device
  for device in net/tun fuse loop-control ppp uinput mapper/control vhost-net; do
    report "open /dev/$device" can_open /dev/$device
  done
  mounts /proc/1/mounts | grep -vE '/docker/|^/run/credentials' | each mount
  for type in nfs nfs4 nfsd cifs fuse overlay squashfs vfat exfat iso9660 xfs btrfs binfmt_misc \
    bpf hugetlbfs tracefs; do
    report "file system $type" can_mount $type
  done
  # These are the names by which programs make the kernel load a module.
  cd "/lib/modules/$(uname -r)" || exit
  { tr '\0' '\n' < modules.builtin.modinfo | sed -n 's/^[^=]*\.alias=//p' &&
    cut -d ' ' -f 2 modules.alias; } |
    grep -E '^(fs-|rtnl-link-|net-pf-|net-sch-|devname:|ip6?t_|nft-|nfct-|tcp)' | sort -u | each module
  for file in kernel/mm/transparent_hugepage/enabled kernel/security/lsm; do
    echo "$file $(cat /proc/1/root/sys/$file)"
  done | each sysfs
}

"$1"
