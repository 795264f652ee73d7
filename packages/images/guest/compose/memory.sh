# Keeps the guest small on its host and its standbys.

# Mounts /usr from the NVDIMM that holds the system disk too, if there is one. Its files then take
# no page cache, since all guests of a host share the host's copy (ADR 138).
map_system() {
  [ -e /sys/firmware/acpi/tables/NFIT ] || return
  load_modules nvdimm
  for _ in $(seq 1500); do [ -b /dev/pmem0 ] && break || usleep 20000; done
  mount -t ext4 -o ro,dax=always /dev/pmem0 /usr && return
  say 'cannot map its system'
  return 1
}

# Reports free blocks from 16 KiB on. By default the kernel keeps those below 2 MiB (ADR 134).
report_free_pages() {
  # Huge pages make the kernel keep a twentieth of its memory free, which hosts would have to grant.
  awk '/^MemTotal/ { print int($2 / 256) }' /proc/meminfo > /proc/sys/vm/min_free_kbytes
  echo 2 > /sys/module/page_reporting/parameters/page_reporting_order
  # The free pages that a CPU keeps for itself are not reported. By default they reach tens of MiB.
  echo 1024 > /proc/sys/vm/percpu_pagelist_high_fraction
}

# Starts ../memory.c, which needs the cgroup of the containers before the engine would create it.
watch_memory() {
  echo +memory > /sys/fs/cgroup/cgroup.subtree_control
  mkdir /sys/fs/cgroup/docker
  /etc/guest/memory &
}
