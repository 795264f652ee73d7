import { isIP } from 'node:net'
import {
  type ConfigOf,
  type Settings,
  textList,
  UsageError,
  wholeNumber,
} from '@mycelium/component'
import { DEFAULT_PORTS, parsePortRange, RANGE_PORTS_MAX } from '@mycelium/component/core'
import * as z from 'zod'

/** A scheme, a host and an optional port: the only form that `createNodeChannels` accepts. */
const WEB_SOCKET = /^wss?:\/\/[^\s/?#@\\]{1,260}$/

const NO_RANGE = `must be 0, or up to ${RANGE_PORTS_MAX} ports from 1024 on, as 17800-17999`

function isRange(text: string): boolean {
  const { first = 0, last = 0 } = parsePortRange(text) ?? {}
  return text === '0' || (first >= 1_024 && last > first && last - first < RANGE_PORTS_MAX)
}

const shape = {
  /**
   * The port for links to other nodes, on the hosts of `listen`. With 0, a free port is picked and
   * advertised. If `listen` has only loopback addresses or port 0, the default is 0. See
   * docs/how-to/links.md.
   */
  linksPort: wholeNumber(0, 65_535).default(DEFAULT_PORTS.linksPort),
  /**
   * The ports for the host processes of VMs and projects, two for each guest, and for other
   * short-lived listeners. The range has at most 2,000 ports, from 1024 on. With 0, free ports are
   * picked. If `listen` has only loopback addresses or port 0, the default is 0.
   */
  portRange: z
    .union([z.literal(0), z.string().refine(isRange, NO_RANGE)], NO_RANGE)
    .default(DEFAULT_PORTS.portRange),
  /** The local source addresses of links. If empty, the system chooses one. */
  linksFrom: textList(
    z.string().refine((text) => isIP(text) !== 0, {
      error: ({ input }) => `must be IP addresses such as 192.0.2.1, got ${String(input)}`,
    }),
    16,
  ).default([]),
  /** The port for WebSocket links, on the hosts of `listen`. 0 disables them. */
  webSocketPort: wholeNumber(0, 65_535).default(0),
  /**
   * The URLs of HTTP proxies that forward to `webSocketPort`, such as `wss://host`. If empty, peers
   * connect directly.
   */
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
  sharing: {
    linksPort: 'network',
    portRange: 'network',
    linksFrom: 'node',
    webSocketPort: 'network',
    webSocketAnnounce: 'node',
  },
  check: ({ config, sources }) => {
    if (config.webSocketAnnounce.length > 0 && config.webSocketPort === 0) {
      const where = `${sources.webSocketAnnounce}: webSocketAnnounce`
      throw new UsageError(`${where}: requires webSocketPort`)
    }
  },
}
