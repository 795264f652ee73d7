import { isIP } from 'node:net'
import {
  type ConfigOf,
  type Settings,
  textList,
  UsageError,
  wholeNumber,
} from '@mycelium/component'
import * as z from 'zod'

/** Scheme, host and perhaps a port: `createNodeChannels` takes no other. */
const WEB_SOCKET = /^wss?:\/\/[^\s/?#@\\]{1,260}$/

const shape = {
  /** Port for links to other nodes, on the hosts of `listen`; 0: any, which peers are told. */
  linksPort: wholeNumber(0, 65_535).default(0),
  /** Addresses of this machine from which links go; empty: the system chooses one. */
  linksFrom: textList(
    z.string().refine((text) => isIP(text) !== 0, {
      error: ({ input }) => `must be addresses as 192.0.2.1, got ${String(input)}`,
    }),
    16,
  ).default([]),
  /** Port for links inside WebSockets, on the hosts of `listen`; 0: none. */
  webSocketPort: wholeNumber(0, 65_535).default(0),
  /** Where an HTTP proxy takes links and leads them there; empty: peers go there themselves. */
  webSocketAnnounce: textList(
    z
      .string()
      .refine(
        (text) => WEB_SOCKET.test(text) && URL.canParse(text),
        'must be as wss://host or ws://host:port',
      ),
    16,
  ).default([]),
}

export type LinksConfig = ConfigOf<typeof shape>

export const LINKS_SETTINGS: Settings<typeof shape> = {
  shape,
  check: ({ config, sources }) => {
    if (config.webSocketAnnounce.length > 0 && config.webSocketPort === 0) {
      const where = `${sources.webSocketAnnounce}: webSocketAnnounce`
      throw new UsageError(`${where}: leads nowhere: webSocketPort must be set too`)
    }
  },
}
