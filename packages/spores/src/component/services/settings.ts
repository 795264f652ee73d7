import { type ConfigOf, type Settings, textList } from '@mycelium/component'
import * as z from 'zod'

const shape = {
  /**
   * The absolute paths of the programs that health probes may run. A probe runs as the daemon's
   * user, so allowing one takes the right to edit the configuration, and not just access to the
   * admin socket. See docs/how-to/services.md.
   */
  probePrograms: textList(
    z.string().max(4_096).startsWith('/', 'must be an absolute path'),
    64,
  ).default([]),
}

export const SERVICES_SETTINGS: Settings<typeof shape> = {
  shape,
  sharing: {
    probePrograms: { localBecause: 'one authority could run any program on every machine' },
  },
  separators: { probePrograms: /,/ },
  pathsIn: ({ probePrograms }) => probePrograms,
}

export type ServicesConfig = ConfigOf<typeof shape>
