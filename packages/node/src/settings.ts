import { type Settings, textList, wholeNumber, yesOrNo } from '@mycelium/component'
import { DEFAULT_PORTS } from '@mycelium/component/core'
import * as z from 'zod'
import { LOG_LEVELS } from './log-levels.ts'

const addresses = (countMax: number): z.ZodArray<z.ZodString> =>
  textList(z.string().max(256), countMax)

const RELEASE_KEYS_MAX = 16
const releaseKey = z
  .string()
  .toLowerCase()
  .regex(/^ed25519-[0-9a-f]{64}$/, 'must be a public key, as mycelium release key prints it')
const RUNS_CODE = { localBecause: 'one authority could run any code on every machine' }

const shape = {
  /** The multiaddrs to listen on. Port 0 picks a free port. */
  listen: addresses(16).default([
    `/ip4/0.0.0.0/tcp/${DEFAULT_PORTS.listen}`,
    `/ip6/::/tcp/${DEFAULT_PORTS.listen}`,
  ]),
  /** The multiaddrs at which others reach this node. If empty, the listen addresses are used. */
  announce: addresses(16).default([]),
  /** The multiaddrs of bootstrap peers, including `/p2p/`. */
  peers: addresses(256).default([]),
  /** Whether to discover members on the LAN. */
  mdns: yesOrNo.default(false),
  /** Whether to relay connections between members that cannot reach each other. */
  relay: yesOrNo.default(false),
  logLevel: z.enum(LOG_LEVELS, `must be one of ${LOG_LEVELS.join(', ')}`).default('info'),
  /** The port of `/metrics` on 127.0.0.1. With 0, metrics are served only on the socket. */
  metricsPort: wholeNumber(0, 65_535).default(0),
  /**
   * The file with the passphrase that encrypts the private keys. If empty, they are unencrypted.
   */
  keyPassphraseFile: z.string('must be a path').max(4_096, 'must be a path').default(''),
  /** The disk space for the audit log. */
  auditMebibytes: wholeNumber(1, 65_536).default(64),
  /**
   * Third-party components: module paths, or packages resolved from the configuration directory.
   */
  components: textList(z.string().min(1).max(4_096), 64).default([]),
  /** The public keys whose releases and components this machine may run. */
  releaseKeys: textList(releaseKey, RELEASE_KEYS_MAX).default([]),
  /** How many of those keys must have signed. */
  releaseSignatures: wholeNumber(1, RELEASE_KEYS_MAX).default(1),
}

export type NodeShape = typeof shape

/** The node's own settings, with their defaults. */
export const NODE_SETTINGS: Settings<NodeShape> = {
  shape,
  sharing: {
    listen: 'network',
    announce: 'node',
    peers: 'network',
    mdns: 'network',
    relay: 'network',
    logLevel: 'network',
    metricsPort: 'network',
    keyPassphraseFile: { localBecause: 'it is the path of a secret' },
    auditMebibytes: { localBecause: 'one authority could erase the audit log of every machine' },
    components: RUNS_CODE,
    releaseKeys: RUNS_CODE,
    releaseSignatures: RUNS_CODE,
  },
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
