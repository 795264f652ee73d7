/** The IPC commands from the benchmark to its two processes, and their responses. */
import type { BulkStats } from '@mycelium/interface'
import type { LinkStats } from '../../src/linked-channel.ts'
import type { TlsPath } from '../../src/tls-channels.ts'

/** The configuration of one end, which is passed as JSON in its program's only argument. */
export interface EndConfig {
  readonly certificate: string
  readonly privateKey: string
  readonly peerFingerprint: string
}

export interface TransferOrder {
  readonly bytes: number
  readonly messageBytes: number
  /** If true, both ends hash the data, and the sender makes every block of it unique. */
  readonly isHashed: boolean
  /**
   * If true, the sender holds back the last quarter until `go-on`.
   * @default false
   */
  readonly isHeld?: boolean
}

export type SenderOrder =
  /** Closes the previous channel, if any, and opens one over `paths`. */
  | { readonly kind: 'open'; readonly paths: readonly TlsPath[] }
  | { readonly kind: 'set-paths'; readonly paths: readonly TlsPath[] }
  | ({ readonly kind: 'send' } & TransferOrder)
  | { readonly kind: 'go-on' }
  | { readonly kind: 'status' }

export type ReceiverOrder =
  | { readonly kind: 'listen' }
  /** Receives a transfer, and emits the event `half` at its midpoint. */
  | ({ readonly kind: 'receive' } & TransferOrder)
  | { readonly kind: 'status' }

export interface ListenReport {
  readonly port: number
}

export interface SendReport {
  readonly sha256: string
}

/** A time, and the total number of bytes delivered by then. */
export type Delivery = readonly [atMs: number, bytes: number]

export interface ReceiveReport {
  readonly sha256: string
  /** One entry per message, timed by {@link sharedNow}. */
  readonly deliveries: readonly Delivery[]
}

export interface StatusReport extends BulkStats {
  readonly residentBytes: number
  readonly links: readonly LinkStats[]
}

/** Returns the milliseconds on a clock that all processes of a machine share. */
export function sharedNow(): number {
  return Number(process.hrtime.bigint()) / 1e6
}
