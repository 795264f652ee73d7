import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'

/** An encrypted connection whose other end has proven the key in its certificate. */
export type LinkSocket = Duplex &
  Pick<
    TLSSocket,
    'getPeerX509Certificate' | 'exportKeyingMaterial' | 'remoteAddress' | 'remotePort'
  >
