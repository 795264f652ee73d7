import { type ConfigOf, wholeNumber, yesOrNo } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'
import * as z from 'zod'
import { SLOW_MS } from '../constants.ts'
import { ENGINES } from './commands.ts'

export const VOLUMES_SHAPE = {
  /**
   * The engine of the volumes that this node creates, including the disks of guests, unless a
   * command names another. See docs/how-to/ceph.md.
   */
  volumeEngine: z.enum(ENGINES).default('embedded'),
  /** Whether this node stores volume replicas. */
  volumeCopies: yesOrNo.default(true),
  /**
   * How long a replica may be unavailable before it is replaced, if another node can store it. The
   * default outlasts a reboot.
   */
  volumeReplaceSeconds: wholeNumber(1, 30 * 86_400).default(600),
  /** The interval between two scrubs of a volume. 0 disables scheduled scrubs. */
  volumeScrubDays: wholeNumber(0, 365).default(7),
  /** How long writes wait for an unresponsive replica. */
  volumeSlowMs: wholeNumber(100, 600_000).default(SLOW_MS),
  /**
   * The port for the native data path of volumes, on the hosts of `listen`. With 0, a free port is
   * picked and advertised. If `listen` has only loopback addresses or port 0, the default is 0.
   */
  volumePort: wholeNumber(0, 65_535).default(DEFAULT_PORTS.volumePort),
  /**
   * The failure domain. Give the same name to machines that may fail together. A volume's replicas
   * are spread across zones.
   */
  zone: z
    .string()
    .regex(/^[\w.-]{0,63}$/, 'must be at most 63 letters, digits, ., _ and -')
    .default(''),
}

export type VolumesConfig = ConfigOf<typeof VOLUMES_SHAPE>
