import { type ConnectionEncrypter, serviceCapabilities } from '@libp2p/interface'
import type { TLSComponents } from '@libp2p/tls'
import { createSystemClock } from '@mycelium/interface/system'
import { TLS_PROTOCOL } from './constants.ts'
import { HandshakeQueue } from './handshake-queue.ts'

/**
 * libp2p's `tls()`, loaded with the first connection: its X.509 libraries take megabytes. While the
 * process is busy, handshakes run two at a time.
 */
export function lazyTls(): (components: TLSComponents) => ConnectionEncrypter {
  return (components) => {
    let loading: Promise<ConnectionEncrypter> | undefined
    const load = (): Promise<ConnectionEncrypter> =>
      (loading ??= import('@libp2p/tls').then(({ tls }) => tls()(components)))
    const idleMs = (): number => performance.eventLoopUtilization().idle
    const queue = new HandshakeQueue({ clock: createSystemClock(), idleMs })
    return {
      protocol: TLS_PROTOCOL,
      [serviceCapabilities]: ['@libp2p/connection-encryption'],
      secureInbound: (stream, options) =>
        queue.run(async () => (await load()).secureInbound(stream, options), options),
      secureOutbound: (stream, options) =>
        queue.run(async () => (await load()).secureOutbound(stream, options), options),
    }
  }
}
