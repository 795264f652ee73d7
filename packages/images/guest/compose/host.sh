# Gives containers what they get from a stock Docker host (ADR 189). Owners cannot log in to do it.

# Linux derives many of these from the size of the memory. They take none until they are used.
raise_limits() {
  while read -r name value; do echo "$value" > "/proc/sys/$name"; done << END
fs/epoll/max_user_watches 4194304
fs/fanotify/max_user_marks 1048576
fs/file-max 9223372036854775807
fs/inotify/max_user_instances 1024
fs/inotify/max_user_watches 1048576
fs/nr_open 1073741816
kernel/pid_max 4194304
kernel/threads-max 131072
net/core/rmem_max 8388608
net/core/wmem_max 8388608
net/ipv4/ping_group_range 0 2147483647
net/netfilter/nf_conntrack_buckets 32768
net/netfilter/nf_conntrack_expect_max 128
net/netfilter/nf_conntrack_max 262144
net/unix/max_dgram_qlen 512
vm/max_map_count 1048576
vm/overcommit_memory 1
END
  for file in /proc/sys/user/max_*_namespaces; do echo 65536 > "$file"; done
  ulimit -n 524288
  ulimit -u unlimited
  ulimit -i 65536
}

# Opening such a device loads its module.
add_devices() {
  mkdir -p /dev/net
  [ -c /dev/net/tun ] || mknod -m 666 /dev/net/tun c 10 200
  [ -c /dev/fuse ] || mknod -m 666 /dev/fuse c 10 229
  [ -c /dev/loop-control ] || mknod -m 660 /dev/loop-control c 10 237
}

# The engine needs the first for `ipc: host`, and programs that use eBPF bind the others.
add_file_systems() {
  mkdir /dev/mqueue
  mount -t mqueue mqueue /dev/mqueue
  mount -t bpf bpf /sys/fs/bpf
  mount -t debugfs debugfs /sys/kernel/debug
  mount -t tracefs tracefs /sys/kernel/tracing
}

# A deploy writes this script. The project's boot script repeats it, for modules that load later.
apply_project_settings() {
  [ ! -s /srv/mycelium/sysctls ] || sh /srv/mycelium/sysctls > /dev/null 2>&1
}
