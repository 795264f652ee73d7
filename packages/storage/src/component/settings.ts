import { type ConfigOf, wholeNumber, yesOrNo } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'
import * as z from 'zod'
import { SLOW_MS } from '../constants.ts'
import { ENGINES } from './commands.ts'

export const VOLUMES_SHAPE = {
  /** The engine of new volumes for which none is given, including the disks of guests. */
  volumeEngine: z.enum(ENGINES).default('embedded'),
  /** Whether this node stores volume replicas. */
  volumeCopies: yesOrNo.default(true),
  /**
   * How long a replica may be out before it is rebuilt elsewhere. The default outlasts a reboot.
   */
  volumeReplaceSeconds: wholeNumber(1, 30 * 86_400).default(600),
  /** The interval between two scrubs of a volume. 0 disables scheduled scrubs. */
  volumeScrubDays: wholeNumber(0, 365).default(7),
  /** How long writes wait for an unresponsive replica. */
  volumeSlowMs: wholeNumber(100, 600_000).default(SLOW_MS),
  /** The native data path's port on the hosts of `listen`. 0 picks a free port and tells peers. */
  volumePort: wholeNumber(0, 65_535).default(DEFAULT_PORTS.volumePort),
  /** The failure domain. Machines that may fail together share a zone. */
  zone: z
    .string()
    .regex(/^[\w.-]{0,63}$/, 'must be at most 63 letters, digits, ., _ and -')
    .default(''),
}

export type VolumesConfig = ConfigOf<typeof VOLUMES_SHAPE>
