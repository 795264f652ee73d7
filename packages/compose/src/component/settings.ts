import { type ConfigOf, type Settings, textList, wholeNumber, yesOrNo } from '@mycelium/component'
import * as z from 'zod'
import { SERIAL_PATH } from '../constants.ts'

const shape = {
  /**
   * Whether the guests of projects ask their registries for newer images once a day, and a node
   * asks Debian for a newer system. Scheduled updates ask regardless. Any full node may make the
   * checks, so set it for the whole network.
   */
  updateChecks: yesOrNo.default(true),
  /** The time between two checks of a repository that a project follows, in seconds. */
  followSeconds: wholeNumber(10, 86_400).default(300),
  /**
   * The time between two probes of a project's ports and names, in seconds. A shorter one finds a
   * failure sooner, but each probe makes an idle guest send checkpoints.
   */
  probeSeconds: wholeNumber(5, 35).default(35),
  /** The serial devices of this machine that an admin on the network may give to a project. */
  serialDevices: textList(
    z.string().regex(SERIAL_PATH, 'must be a path such as /dev/ttyUSB0, or in /dev/serial/by-id'),
    16,
  ).default([]),
}

export type ProjectsConfig = ConfigOf<typeof shape>

export const PROJECT_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: { updateChecks: 'network', followSeconds: 'network', probeSeconds: 'network' },
}
