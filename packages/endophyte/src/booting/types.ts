import type { AbortOptions, NodeId, TypedEvents } from '@mycelium/interface'
import type { BootOrder } from '../core/boot-turn.ts'
import type { EndophyteEvents, EndophyteHostDeps, VmConfig } from '../host-types.ts'
import type { Heirs } from '../machine.ts'

/** A disk that is served by NBD on this machine, and to no other writer, until it is disposed. */
export interface AttachedDisk extends AsyncDisposable {
  readonly socketPath: string
  readonly exportName: string
  /** For {@link DiskRequest.resume}. */
  readonly continuity: number
  /** Resolves when it is not served any more. Never rejects. */
  readonly lost: Promise<void>
}

export interface DiskRequest extends Required<AbortOptions> {
  /** The guest runs, and counts on all that it wrote under this continuity, flushed or not. */
  readonly resume?: number
  /** Ran the guest before, and may be dead: not worth waiting for. */
  readonly away?: NodeId
}

export interface BootingHostDeps extends Omit<EndophyteHostDeps, 'channels'> {
  /** Waits as long as that can help. If it rejects, the guest ends here and boots again. */
  readonly attachDisk: (request: DiskRequest) => Promise<AttachedDisk>
}

export type BootingConfig = BootOrder & Pick<VmConfig, 'vm' | 'ttlMs'>

/** One host of a VM whose disk all hosts reach, and whose memory dies with the one that runs it. */
export interface BootingHost extends AsyncDisposable, TypedEvents<EndophyteEvents> {
  /**
   * Waits for the lease, boots the guest, and runs it. Once only. Resolves with why it does not run
   * or wait here any more, with nothing after `stop`. Rejects if it cannot be booted here.
   */
  run(): Promise<Error | undefined>
  /** Other hosts that wait to boot it: the record of the lease names them as `inSync`. */
  setStandbys(nodes: readonly NodeId[]): void
  /** As that of `EndophyteHost`. */
  setHeirs(heirs: Heirs): void
  /** As that of `EndophyteHost`. */
  pressPowerButton(): void
  /** Cuts the guest's power for good: nobody boots it. Where it does not run, as `stop`. */
  shutDown(): Promise<void>
  /** Cuts its power, and lets a standby boot it. Rejects `ERR_ENDOPHYTE_NOT_MOVED`. */
  handOver(to: NodeId): Promise<void>
  /** Ends the guest here, or the waiting. Idempotent. */
  stop(): Promise<void>
}
