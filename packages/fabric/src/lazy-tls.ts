import { type ConnectionEncrypter, serviceCapabilities } from '@libp2p/interface'
import type { TLSComponents } from '@libp2p/tls'
import { TLS_PROTOCOL } from './constants.ts'

/** libp2p's `tls()`, loaded with the first connection: its X.509 libraries take megabytes. */
export function lazyTls(): (components: TLSComponents) => ConnectionEncrypter {
  return (components) => {
    let loading: Promise<ConnectionEncrypter> | undefined
    const load = (): Promise<ConnectionEncrypter> =>
      (loading ??= import('@libp2p/tls').then(({ tls }) => tls()(components)))
    return {
      protocol: TLS_PROTOCOL,
      [serviceCapabilities]: ['@libp2p/connection-encryption'],
      secureInbound: async (stream, options) => (await load()).secureInbound(stream, options),
      secureOutbound: async (stream, options) => (await load()).secureOutbound(stream, options),
    }
  }
}
