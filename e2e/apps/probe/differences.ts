/** Compares two outputs of probe.sh. The reference of Compose projects sums up the known list. */

/** The guest may have more of these than the stock host. */
const LIMITS =
  /^limit pending-|^setting (?:user\.|fs\..*max_user|kernel\.threads|net\.core\..mem_max)/

/** The names that may differ or be missing in the guest, by the reason. */
const KNOWN: Readonly<Record<string, readonly RegExp[]>> = {
  'Every host must be able to give the same CPU, which has x86-64-v3 and AES.': [
    /^cpu (?!avx|xsave|bmi|fma|f16c|movbe|abm|aes|pclmul|s?sse[23]?$|sse4_|popcnt|cx16)/,
  ],
  'The guest has no such hardware.': [
    /^device \/dev\/(?:tty\d|vcs|input\/|snd\/|watchdog|v[fh]|kvm|uhid|rfkill|psaux|port|nvram)/,
    /^setting (?:dev\.|kernel\.firmware)|^open \/dev\/vhost/,
  ],
  "Debian's kernel for VMs lacks PPP, virtual input devices, CAN, radios and rare protocols.": [
    /^(?:open|device) \/dev\/(?:ppp|uinput)$|^link vcan$/,
    /^module (?:devname:(?!net\/tun|loop)|net-pf-)/,
    /^module rtnl-link-(?:batadv|v?x?can|gtp|hsr|ipoib|lowpan|ppp)$/,
  ],
  'The guest has no drivers or devices for further disks, and no rare file systems.': [
    /^(?:open|device) \/dev\/(?:mapper\/control|cuse|btrfs-control|autofs)$|^file system iso9660$/,
    /^module fs-(?!nfs|cifs|smb|fuse|overlay|ext|xfs|btrfs|squashfs|vfat)/,
  ],
  "These are the guest's own files and messages, and the runtime's way to hide files.": [
    /^mount \/(?:|tmp|run\/lock|dev\/hugepages|proc\/sys\/.*)$/,
    /^mount \/sys\/(?:fs\/(?:pstore|fuse\/.*)|kernel\/(?:config|security))$/,
    /^container mount \/proc\/(?:kcore|keys|timer_list)$/,
    /^setting kernel\.(?:hostname|ns_last_pid|panic$|printk|ctrl-alt|watchdog_cpumask|core_uses)/,
  ],
  'The guest allows more here.': [
    /\.conf\.\w+\.(?:accept_source_route|promote_secondaries|rp_filter)$|^setting fs\.protected_/,
    /^cgroup pids\.max$|^sysfs kernel\/security/,
    /^NET_ADMIN ip6tables-legacy |^setting vm\.overcommit_memory$/,
  ],
  "These follow from the guest's memory, which they protect.": [
    /setting net\.ipv4\.(?:tcp_max_(?:syn_backlog|tw_buckets|orphans)|(?:tcp|udp)_mem)$/,
    /^setting (?:net\.netfilter\.nf_conntrack_(?:buckets|expect_max)|vm\.user_reserve_kbytes)$/,
  ],
  'These keep the memory, the disk and the checkpoints small.': [
    /^limit core-file-size$|^sysfs kernel\/mm\/|^setting net\.ipv4\.tcp_keepalive_time$/,
    /^setting vm\.(?:min_free_kbytes|percpu_pagelist_high_fraction)$/,
  ],
  'The modules of each boot are loaded without their signatures, which saves time.': [
    /^setting kernel\.tainted$/,
  ],
  'Some programs close each possible file at their start.': [/^limit open-files$/],
}

export function parseProbe(output: string): ReadonlyMap<string, string> {
  const lines = output.split(/\r?\n/).map((line) => line.split('\t'))
  return new Map(
    lines.flatMap(([name = '', value]) => (value === undefined ? [] : [[name, value]])),
  )
}

/** Returns the differences that have no reason, and the reasons that explain no difference. */
export function compareProbes(
  stock: ReadonlyMap<string, string>,
  guest: ReadonlyMap<string, string>,
): { readonly unexplained: string[]; readonly unused: string[] } {
  const differing = [...stock].flatMap(([name, value]) => {
    const own = guest.get(name)
    const isHigher = LIMITS.test(name) && parseInt(own ?? '', 10) >= parseInt(value, 10)
    return own === value || isHigher ? [] : [name]
  })
  const explains = (why: string, name: string): boolean =>
    KNOWN[why]!.some((names) => names.test(name))
  const reasons = Object.keys(KNOWN)
  return {
    unexplained: differing
      .filter((name) => !reasons.some((why) => explains(why, name)))
      .map((name) => `${name}: ${guest.get(name) ?? 'missing'} instead of ${stock.get(name)}`),
    unused: reasons.filter((why) => !differing.some((name) => explains(why, name))),
  }
}
