import { type Settings, textList, wholeNumber, yesOrNo } from '@mycelium/component'
import * as z from 'zod'
import { LOG_LEVELS } from './logger.ts'

const addresses = (countMax: number): z.ZodArray<z.ZodString> =>
  textList(z.string().max(256), countMax)

const shape = {
  /** Multiaddrs to listen on; port 0: any. 7752 is nobody's at IANA. */
  listen: addresses(16).default(['/ip4/0.0.0.0/tcp/7752', '/ip6/::/tcp/7752']),
  /** Multiaddrs under which others reach this node; empty: those it listens on. */
  announce: addresses(16).default([]),
  /** Multiaddrs of members to begin with, `/p2p/` included. */
  peers: addresses(256).default([]),
  /** Look for members on the local network. */
  mdns: yesOrNo.default(false),
  /** Forward connections between members that cannot reach each other. */
  relay: yesOrNo.default(false),
  logLevel: z.enum(LOG_LEVELS, `must be one of ${LOG_LEVELS.join(', ')}`).default('info'),
  /** Port of `/metrics` on 127.0.0.1; 0: only on the socket. */
  metricsPort: wholeNumber(0, 65_535).default(0),
  /** File with the passphrase under which private keys are encrypted; empty: they are not. */
  keyPassphraseFile: z.string('must be a path').max(4_096, 'must be a path').default(''),
  /** Disk for the audit log. */
  auditMebibytes: wholeNumber(1, 65_536).default(64),
  /** Components of others: paths of modules, or packages that the configuration's folder finds. */
  components: textList(z.string().min(1).max(4_096), 64).default([]),
}

export type NodeShape = typeof shape

/** What can be configured of the node itself, with its defaults. */
export const NODE_SETTINGS: Settings<NodeShape> = {
  shape,
  flags: {
    listen: ['--listen <multiaddr>', 'listen on this address (repeatable)'],
    announce: ['--announce <multiaddr>', 'advertise this address instead (repeatable)'],
    peers: ['--peer <multiaddr>', 'bootstrap from this node, as .../p2p/<id> (repeatable)'],
    mdns: ['--mdns', 'discover nodes on the LAN with mDNS'],
  },
  separators: { components: /[,;]/ },
  pathsIn: ({ keyPassphraseFile, components }) => [
    ...(keyPassphraseFile === '' ? [] : [keyPassphraseFile]),
    ...components.filter((specifier) => specifier.startsWith('/')),
  ],
}
