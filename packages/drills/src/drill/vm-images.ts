import type { MadeImage } from '@mycelium/vms'

/**
 * The image of the VM that each drill makes in a network of its own. No server is reached from
 * there: what the image is made of is fetched before there is a network.
 */
export const VM_IMAGES = {
  failover: 'redis',
  health: 'postgres',
  majority: 'postgres',
  pair: undefined,
  project: 'compose',
  reboot: 'postgres',
  service: undefined,
  volume: undefined,
} as const satisfies Readonly<Record<string, MadeImage | 'compose' | undefined>>
