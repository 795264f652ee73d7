import { type ConfigOf, type Settings, textList } from '@mycelium/component'
import * as z from 'zod'

const shape = {
  /**
   * The programs that a command probe may run. A probe runs as the daemon's user, so only who may
   * edit the configuration can allow one, and not everyone who can open the admin socket.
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
