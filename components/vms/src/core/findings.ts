import { defineFindings } from '@mycelium/component/core'

export const FINDINGS = defineFindings({
  swap: {
    scope: 'network',
    severity: 'advice',
    message: '{this machine} may swap out the memory of guests, which makes a takeover slow',
    fix: 'run the node under its current unit (sudo mycelium up --systemd). Or turn swap off',
  },
  'swap-without-controller': {
    code: 'swap',
    scope: 'network',
    severity: 'advice',
    message: '{this machine} may swap out the memory of guests, which makes a takeover slow',
    fix: [
      "add cgroup_enable=memory to the kernel's command line and reboot, since the unit needs",
      'the memory controller of cgroup v2 to prevent that. Or turn swap off',
    ],
  },
  /** The host frees a page only if the guest has given up all of its parts of 4 KiB. */
  'large-pages': {
    scope: 'network',
    severity: 'advice',
    message: '{this machine} has pages of {kibibytes} KiB, so guests give less memory back',
    fix: 'boot a kernel with pages of 4 KiB. On a Raspberry Pi 5: kernel=kernel8.img in config.txt',
  },
  'shared-huge-pages': {
    scope: 'network',
    severity: 'advice',
    message: '{this machine} uses huge pages for shared memory, so guests give less memory back',
    fix: 'write never to /sys/kernel/mm/transparent_hugepage/shmem_enabled at each boot',
  },
  /** See docs/how-to/upgrades.md#renew-guests. */
  'replaced-files': {
    scope: 'network',
    severity: 'advice',
    message: 'guests still run files that an update has replaced: {places}',
    fix: [
      'run mycelium upgrade renew on a full node. Without a spare machine, add --accept standby',
    ],
  },
})
