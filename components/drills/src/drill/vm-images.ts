import type { MadeImage } from '@mycelium/vms'

/**
 * The VM image of each drill. A test network has no Internet access, so the image is prepared
 * before the network is created.
 */
export const VM_IMAGES = {
  backup: 'compose',
  failover: 'redis',
  health: 'postgres',
  majority: 'postgres',
  pair: undefined,
  process: undefined,
  project: 'compose',
  rebalance: 'redis',
  reboot: 'postgres',
  service: undefined,
  soak: 'compose',
  upgrade: 'compose',
  volume: undefined,
  week: 'compose',
} as const satisfies Readonly<Record<string, MadeImage | 'compose' | undefined>>
