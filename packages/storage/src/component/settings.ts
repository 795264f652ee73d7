import { type ConfigOf, wholeNumber, yesOrNo } from '@mycelium/component'
import * as z from 'zod'
import { SLOW_MS } from '../constants.ts'

export const VOLUMES_SHAPE = {
  /** Keep copies of volumes here. */
  volumeCopies: yesOrNo.default(true),
  /** A copy that is out for so long is made anew elsewhere. The default outlasts a reboot. */
  volumeReplaceSeconds: wholeNumber(1, 30 * 86_400).default(600),
  /** Between two scrubs of a volume; 0: never. */
  volumeScrubDays: wholeNumber(0, 365).default(7),
  /** So long writes wait for a silent copy. */
  volumeSlowMs: wholeNumber(100, 600_000).default(SLOW_MS),
  /** For the native data path, on the hosts of `listen`; 0: any, which peers are told. */
  volumePort: wholeNumber(0, 65_535).default(0),
  /** Machines that may fail together have the same. */
  zone: z
    .string()
    .regex(/^[\w.-]{0,63}$/, 'must be at most 63 letters, digits, ., _ and -')
    .default(''),
}

export type VolumesConfig = ConfigOf<typeof VOLUMES_SHAPE>
