import { join } from 'node:path'
import type { Clock } from '@mycelium/interface'
import { Alarm } from '@mycelium/interface/system'
import { inspectReplica, ReplicaFolder, type ReplicaFolderDeps } from './replica-folder.ts'
import { abandonedIn } from '../core/accept-loss.ts'
import { ReplicaCore, type ReplicaInput } from '../core/replica.ts'
import { REGION_BYTES } from '../core/disk-history/disk-history.ts'
import { isSnapshotRequest } from '../core/messages.ts'
import type { LocalReplica } from '../core/placement/repair-plan.ts'
import { askOnce, type Line, type LineListener } from '../data-path.ts'
import { serveSnapshots } from './serve-snapshots.ts'

export interface ReplicaHostDeps extends ReplicaFolderDeps {
  readonly clock: Clock
  /** Called when an owner asks for the replica `disk` and the directory `name` does not hold it. */
  readonly onMissing: (name: string, disk: string) => void
}

export interface ReplicaHostInit {
  readonly folder: string
  readonly boot: string
}

interface Kept {
  readonly name: string
  readonly core: ReplicaCore
  readonly files: ReplicaFolder
  readonly alarm: Alarm
  readonly sessions: Map<number, LineListener>
  /** The number of running operations that bypass the core, which are those on snapshots. */
  bypassing: number
}

/**
 * Serves this node's replicas. Each is open while an owner or a reader of its snapshots is
 * connected to it.
 */
export class ReplicaHost {
  readonly #deps: ReplicaHostDeps
  readonly #init: ReplicaHostInit
  readonly #kept = new Map<string, Kept>()
  readonly #working = new Set<Promise<void>>()
  #lastSession = 0

  constructor(deps: ReplicaHostDeps, init: ReplicaHostInit) {
    this.#deps = deps
    this.#init = init
  }

  connect(name: string, { onReply, onLost }: LineListener): Line {
    const kept: Kept = this.#kept.get(name) ?? {
      name,
      core: new ReplicaCore(this.#init.boot, REGION_BYTES),
      files: new ReplicaFolder(this.#deps, join(this.#init.folder, name)),
      alarm: new Alarm(() => this.#step(kept, { type: 'tick' }), this.#deps.clock),
      sessions: new Map(),
      bypassing: 0,
    }
    const session = ++this.#lastSession
    this.#kept.set(name, kept)
    let wantedDisk = ''
    // The core never hears of a reader, because any input takes the disk back from the fast path.
    let isReader = true
    kept.sessions.set(session, {
      onLost,
      onReply: (id, reply) => {
        if (reply.type === 'welcome' && wantedDisk !== '' && reply.disk !== wantedDisk)
          this.#deps.onMissing(name, wantedDisk)
        onReply(id, reply)
      },
    })
    return {
      send: (id, request) => {
        if (!kept.sessions.has(session)) return
        if (isSnapshotRequest(request)) {
          const serving = serveSnapshots(kept.files, request, this.#deps.logger)
          const replying = serving.then((reply) => kept.sessions.get(session)?.onReply(id, reply))
          return this.#bypass(
            kept,
            replying.then(() => this.#closeIfUnused(kept)),
          )
        }
        isReader = false
        if (request.type === 'hello' && !abandonedIn(request.disk)) wantedDisk = request.disk
        this.#step(kept, { type: 'request', session, id, request })
      },
      close: () => {
        if (!kept.sessions.delete(session)) return
        if (isReader) this.#bypass(kept, this.#closeIfUnused(kept))
        else this.#step(kept, { type: 'ended', session })
      },
    }
  }

  async inspect(name: string): Promise<LocalReplica> {
    const found = await inspectReplica(join(this.#init.folder, name))
    const isConnected = this.#kept.get(name)?.files.openDisk !== undefined
    return { disk: found?.isComplete ? found.disk : undefined, isConnected }
  }

  /** See `EmbeddedEngine.discardBrokenCopy`. */
  async discardBroken(name: string, signal: AbortSignal): Promise<void> {
    const kept = this.#kept.get(name)
    const openDisk = kept?.files.openDisk
    const found = await inspectReplica(join(this.#init.folder, name))
    const isIntact = found?.isComplete === true && found.disk === openDisk
    if (kept && openDisk !== undefined && openDisk === kept.files.openDisk && !isIntact) {
      for (const [session, { onLost }] of [...kept.sessions]) {
        kept.sessions.delete(session)
        this.#step(kept, { type: 'ended', session })
        onLost(new Error('the files of the replica are gone'))
      }
    }
    if (found?.isComplete === false)
      await askOnce((listener) => this.connect(name, listener), { type: 'destroy' }, signal)
  }

  /** Resolves when all disk operations have finished. Call it after the last connection closes. */
  async idle(): Promise<void> {
    while (this.#working.size > 0) await Promise.all(this.#working)
  }

  #step(kept: Kept, input: ReplicaInput): void {
    const { core, sessions } = kept
    for (const effect of core.step(input, this.#deps.clock.now())) {
      const { id } = effect
      if (effect.type === 'reply') {
        queueMicrotask(() => sessions.get(effect.session)?.onReply(id, effect.reply))
        continue
      }
      const work = kept.files.perform(effect.operation).then((result) => {
        this.#working.delete(work)
        this.#step(kept, { type: 'disk', id, result })
      })
      this.#working.add(work)
    }
    kept.alarm.set(core.nextDeadline())
    this.#forgetIfUnused(kept)
  }

  #bypass(kept: Kept, operation: Promise<void>): void {
    kept.bypassing++
    const work = operation.then(() => {
      this.#working.delete(work)
      kept.bypassing--
      this.#forgetIfUnused(kept)
    })
    this.#working.add(work)
  }

  async #closeIfUnused({ name, sessions, files }: Kept): Promise<void> {
    if (sessions.size > 0) return
    await files.closeSnapshots().catch((error: unknown) => {
      this.#deps.logger?.log('warn', 'storage:disk', { name, error: String(error) })
    })
  }

  #forgetIfUnused({ name, sessions, core, bypassing }: Kept): void {
    if (sessions.size + bypassing === 0 && core.isIdle && !core.hasFailed) this.#kept.delete(name)
  }
}
