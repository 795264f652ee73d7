import { addAbortListener } from 'node:events'
import {
  type Clock,
  type FencingLease,
  type Logger,
  type NodeId,
  VolumeFencedError,
  VolumeIoError,
} from '@mycelium/interface'
import { Alarm, PendingRequests } from '@mycelium/interface/system'
import { CHUNK_BYTES } from '../chunks.ts'
import { BLOCK_BYTES, LOG_BYTES_MAX, PIECE_BYTES, RETRY_MS } from '../constants.ts'
import { REGION_BYTES } from '../core/disk-history/disk-history.ts'
import type { Account } from '../core/owner/delegation.ts'
import type { Delegation, Outcome, OwnerEffect, WaitReason } from '../core/owner/owner-state.ts'
import { type Operation, Owner, type OwnerInput } from '../core/owner/owner.ts'
import { copyOn, encodeRecord, isInSync, type VolumeRecord } from '../core/record.ts'
import { copyName, type DataPath, type Line } from '../data-path.ts'

/**
 * The engine's events. All but `missing` and `snapshot` are about volumes that are open, or being
 * opened, here.
 */
export interface EmbeddedEngineEvents {
  /** The volume's record was updated. */
  record: { readonly id: string; readonly record: VolumeRecord }
  /** Writes are blocked for this reason. Without a reason, they have resumed. */
  waiting: { readonly id: string; readonly reason: WaitReason | undefined }
  /** The replica on this node, which is catching up, has got this far. */
  copying: { readonly id: string; readonly node: NodeId; readonly percent: number }
  /** The block at this offset is damaged on every reachable replica. */
  damaged: { readonly id: string; readonly offset: number }
  /** An owner on any node asked this node for the replica `disk`, and its files were not here. */
  missing: { readonly id: string; readonly disk: string }
  /** This node's replica has taken a snapshot, or has lost one, usually to a full disk. */
  snapshot: { readonly id: string; readonly snapshot: string; readonly change: 'taken' | 'dropped' }
}

/** A fast path that serves reads and writes during a delegation. */
export interface FastPath {
  /**
   * Starts serving.
   * @returns false if it cannot, and must be recalled
   */
  serve(delegation: Delegation): boolean
  /** Stops serving before it returns, and reports what it did. */
  recall(): Account
}

interface OwnerDriverDeps {
  readonly clock: Clock
  readonly path: DataPath
  readonly lease: FencingLease
  readonly logger?: Logger
  emit<Type extends keyof EmbeddedEngineEvents>(
    type: Type,
    detail: EmbeddedEngineEvents[Type],
  ): void
  onEnded(): void
}

interface OwnerDriverInit {
  readonly id: string
  readonly self: NodeId
  readonly record: VolumeRecord
  readonly slowMs: number
  readonly away: readonly NodeId[]
}

/** Executes the effects of an owner's state machine. It starts with its first operation. */
export class OwnerDriver {
  readonly #deps: OwnerDriverDeps
  readonly id: string
  /** See `VolumeAttachment.writes`. */
  readonly writes: { localBytes: number; remoteBytes: number } = { localBytes: 0, remoteBytes: 0 }
  readonly #self: NodeId
  readonly #core: Owner
  readonly #lines = new Map<number, { readonly node: NodeId; readonly line: Line }>()
  readonly #calls = new PendingRequests<number, Outcome>()
  readonly #ended = new AbortController()
  readonly #tick: Alarm
  #cancelRetry: (() => void) | undefined
  #lastId = 0
  #candidate: FastPath | undefined
  #fastPath: FastPath | undefined

  constructor(deps: OwnerDriverDeps, init: OwnerDriverInit) {
    const { clock, lease } = deps
    const sizes = {
      blockBytes: BLOCK_BYTES,
      chunkBytes: CHUNK_BYTES,
      regionBytes: REGION_BYTES,
      pieceBytes: PIECE_BYTES,
      logBytesMax: LOG_BYTES_MAX,
    }
    this.#deps = deps
    this.id = init.id
    this.#self = init.self
    const unixOffsetMs = clock.unixMs() - clock.now()
    this.#core = new Owner({ ...init, ...sizes, epoch: lease.epoch, unixOffsetMs }, clock.now())
    this.#tick = new Alarm(() => this.#step({ type: 'tick' }), clock)
  }

  get record(): VolumeRecord {
    return this.#core.record
  }

  get steadyNodes(): NodeId[] | undefined {
    return this.#ended.signal.aborted ? undefined : this.#core.steadyNodes
  }

  /** Requests a delegation. Resolves when the fast path has got it or was refused. */
  async lend(fastPath: FastPath, loan: number, signal: AbortSignal): Promise<void> {
    this.#candidate = fastPath
    await this.run({ type: 'lend', loan }, signal)
  }

  /** Counts data that was sent to the replica on a node. */
  countWrite(node: NodeId, bytes: number): void {
    this.writes[node === this.#self ? 'localBytes' : 'remoteBytes'] += bytes
  }

  /** Ends the delegation, if there is one. */
  recall(): void {
    const account = this.#fastPath?.recall()
    this.#fastPath = undefined
    if (account) this.#step({ type: 'returned', account })
  }

  async run(operation: Operation, signal?: AbortSignal): Promise<Outcome> {
    this.#ended.signal.throwIfAborted()
    signal?.throwIfAborted()
    const id = ++this.#lastId
    const outcome = this.#calls.wait(id, signal)
    using _ = signal && addAbortListener(signal, () => this.#step({ type: 'cancel', id }))
    this.#step({ type: 'begin', id, operation })
    return await outcome
  }

  /** Ends the owner at once. Pending and later operations reject with the reason. */
  end(reason: unknown): void {
    if (this.#ended.signal.aborted) return
    this.#ended.abort(reason)
    this.recall()
    this.#tick.set(undefined)
    this.#cancelRetry?.()
    for (const { line } of this.#lines.values()) line.close()
    this.#calls.rejectEach(() => reason as Error)
    this.#deps.onEnded()
  }

  /**
   * Ends the owner if the lease is lost. It checks the clock too, because a process that was frozen
   * sees replies before its timers.
   */
  endIfFenced(): void {
    const { clock, lease } = this.#deps
    if (lease.lost.aborted || clock.now() >= lease.validUntil) {
      this.end(new VolumeFencedError(this.id, { cause: lease.lost.reason }))
    }
  }

  #step(input: OwnerInput): void {
    this.endIfFenced()
    if (this.#ended.signal.aborted) return
    const effects = this.#core.step(input, this.#deps.clock.now())
    this.#tick.set(this.#core.nextDeadline())
    for (const effect of effects) if (!this.#ended.signal.aborted) this.#execute(effect)
  }

  #execute(effect: OwnerEffect): void {
    const id = this.id
    switch (effect.type) {
      case 'connect':
        return this.#connect(effect.session, effect.node)
      case 'send':
        return this.#send(effect)
      case 'disconnect':
        this.#lines.get(effect.session)?.line.close()
        return void this.#lines.delete(effect.session)
      case 'lend':
        this.#fastPath = this.#candidate
        return this.#fastPath?.serve(effect.delegation) ? undefined : this.recall()
      case 'recall':
        return this.recall()
      case 'record':
        return this.#write(effect.record)
      case 'answer':
        return this.#calls.resolve(effect.id, effect.outcome)
      case 'waiting':
        return this.#deps.emit('waiting', { id, reason: effect.reason })
      case 'copying':
        return this.#deps.emit('copying', { id, node: effect.node, percent: effect.percent })
      case 'damaged':
        return this.#deps.emit('damaged', { id, offset: effect.offset })
      case 'ended':
        return this.end(
          effect.fault === 'fenced'
            ? new VolumeFencedError(id)
            : new VolumeIoError(id, 'the disks of all replicas in sync have failed'),
        )
    }
  }

  #connect(session: number, node: NodeId): void {
    const line = this.#deps.path.connect(node, copyName(this.id, this.record), {
      onReply: (id, reply) => this.#step({ type: 'reply', session, id, reply }),
      onLost: (error) => {
        this.#deps.logger?.log('debug', 'storage:lost', { id: this.id, node, error: String(error) })
        this.#step({ type: 'lost', session })
      },
    })
    this.#lines.set(session, { node, line })
  }

  #send({ session, id, request }: Extract<OwnerEffect, { readonly type: 'send' }>): void {
    const to = this.#lines.get(session)
    if (to && request.type === 'write') this.countWrite(to.node, request.bytes.length)
    to?.line.send(id, request)
  }

  /** Writes the record, and retries until it succeeds or the lease ends. */
  #write(record: VolumeRecord): void {
    const { clock, lease, logger } = this.#deps
    const { signal } = this.#ended
    lease.update(encodeRecord(record), { signal }).then(
      () => {
        for (const { node, state } of record.copies.filter((copy) => !isInSync(copy))) {
          if (isInSync(copyOn(this.record, node)))
            logger?.log('warn', 'storage:dropped', { id: this.id, node, state })
        }
        this.#deps.emit('record', { id: this.id, record: structuredClone(record) })
        this.#step({ type: 'recorded' })
      },
      (error: unknown) => {
        if (signal.aborted) return
        logger?.log('debug', 'storage:record', { id: this.id, error: String(error) })
        this.#cancelRetry = clock.schedule(clock.now() + RETRY_MS, () => this.#write(record))
      },
    )
  }
}
