import { inAddress } from './introduction-wire.ts'

/** The destination and optional source of a connection. */
export interface TlsAddress {
  readonly host: string
  readonly port: number
  /** The local source address. If absent, the system chooses. */
  readonly localAddress?: string
}

/** Returns a path's name, used both for display and as its key. */
export function pathNameOf({ host, port, localAddress }: TlsAddress): string {
  return `${localAddress === undefined ? '' : `${localAddress} > `}${inAddress(host)}:${port}`
}
