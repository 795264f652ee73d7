/** The IPC commands from the benchmark to its two processes, and their responses. */
import type { BulkStats } from '@mycelium/interface'
import type { LinkStats } from '../../src/linked-channel.ts'
import type { TlsPath } from '../../src/tls-channels.ts'

/** Of one end, as the only argument of its program, in JSON. */
export interface EndConfig {
  readonly certificate: string
  readonly privateKey: string
  readonly peerFingerprint: string
}

export interface TransferOrder {
  readonly bytes: number
  readonly messageBytes: number
  /** Both ends hash, and the sender makes each part of each message another one. */
  readonly isHashed: boolean
  /** The sender keeps the last quarter back until it is told to go on. @default false */
  readonly isHeld?: boolean
}

export type SenderOrder =
  /** Closes the channel before, if there is one, and opens one over `paths`. */
  | { readonly kind: 'open'; readonly paths: readonly TlsPath[] }
  | { readonly kind: 'set-paths'; readonly paths: readonly TlsPath[] }
  | ({ readonly kind: 'send' } & TransferOrder)
  | { readonly kind: 'go-on' }
  | { readonly kind: 'status' }

export type ReceiverOrder =
  | { readonly kind: 'listen' }
  /** `half` is told when half has come. */
  | ({ readonly kind: 'receive' } & TransferOrder)
  | { readonly kind: 'status' }

export interface ListenReport {
  readonly port: number
}

export interface SendReport {
  readonly sha256: string
}

/** When so many bytes had been delivered, in all. */
export type Delivery = readonly [atMs: number, bytes: number]

export interface ReceiveReport {
  readonly sha256: string
  /** Of each message, on the clock that all processes share. */
  readonly deliveries: readonly Delivery[]
}

export interface StatusReport extends BulkStats {
  readonly residentBytes: number
  readonly links: readonly LinkStats[]
}

/** Milliseconds on a clock that all processes of a machine share. */
export function sharedNow(): number {
  return Number(process.hrtime.bigint()) / 1e6
}
