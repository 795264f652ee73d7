/**
 * The primary's protocol logic, without I/O: the state of each backup, and what to send to it.
 *
 * A backup goes through `greeting -> comparing? -> filling -> joining -> in-sync`. Filling is the
 * initial sync: it runs in the background, with pages of the last checkpoint (the shadow) or newer.
 * The pages still missing when a checkpoint begins are pinned and sent in full with it. From then
 * on the backup gets deltas. The pages that each checkpoint changes are recorded as missing for
 * every backup that is not in sync, even a disconnected one. So a backup that returns with a known
 * version gets only those pages.
 */
import type { NodeId } from '@mycelium/interface'
import { LOST_BACKUPS_MAX, RESYNC_MAX } from '../constants.ts'
import { ImageError, OrderError, RefusedError, RegionError } from '../errors.ts'
import { formatName, sameName, sameVersion, type Version } from './epoch.ts'
import { addDiffering, countPages, pageSetBytes, unite } from './page-set.ts'
import type { BackupPhase, PrimaryEffect, PrimaryInput, SealedEpoch } from './primary-steps.ts'

interface Backup {
  phase: BackupPhase
  /** The version that its image is known to have. It is unset once a fill may overwrite pages. */
  applied: Version | undefined
  /** The pages in which its image may differ from the shadow. It is empty once in sync. */
  missing: Uint8Array
  /** True while `find-missing` or `fill` is pending, so `missing` is incomplete. */
  isFilling: boolean
  /** True if it joins with this checkpoint: it has nothing newer, and the rest is pinned. */
  isDue: boolean
  /** The pages of the pending `fill`. */
  underWay: Uint8Array | undefined
  filledBytes: number
  resyncs: number
  /** The number of pages compared so far. */
  comparedPages: number
}

export interface BackupProgress {
  readonly phase: BackupPhase
  readonly missingPages: number
  readonly isResuming?: true
}

/** A disconnected backup. Its image is one of `versions`, and lacks at most `missing`. */
interface LostBackup {
  readonly versions: readonly Version[]
  readonly missing: Uint8Array
}

export interface PrimaryConfig {
  readonly regionBytes: number
  readonly pages: number
  /** A backup that lacks at most this many pages joins with the next checkpoint. */
  readonly joinPagesMax: number
  /** The fill traffic after which a backup joins regardless of what it lacks. */
  readonly fillBytesMax: number
  /** The former primary's checkpoint that the shadow equals at first, and who may have it. */
  readonly base?: { readonly version: Version; readonly backups: readonly NodeId[] } | undefined
}

/** The state machine of a primary, which turns inputs into effects. */
export class PrimaryCore {
  readonly #config: PrimaryConfig
  readonly #backups = new Map<NodeId, Backup>()
  readonly #lost = new Map<NodeId, LostBackup>()
  /** The last sealed checkpoint. */
  #current: Version | undefined
  #inFlight:
    | { readonly version: Version; readonly changed: Uint8Array; readonly awaited: Set<NodeId> }
    | undefined
  #acknowledgers: NodeId[] = []
  #mismatchPages: number | undefined

  constructor(config: PrimaryConfig) {
    this.#config = config
    const { base, pages } = config
    if (base === undefined) return
    for (const id of base.backups) {
      this.#lost.set(id, { versions: [base.version], missing: new Uint8Array(pageSetBytes(pages)) })
    }
  }

  /** True while a checkpoint is unacknowledged. The next must not be sealed until then. */
  get isInFlight(): boolean {
    return this.#inFlight !== undefined
  }

  backups(): ReadonlyMap<NodeId, BackupProgress> {
    return new Map(
      [...this.#backups].map(([id, backup]) => {
        const { phase, applied } = backup
        const isResuming = phase !== 'in-sync' && applied !== undefined
        return [
          id,
          { phase, missingPages: missingPages(backup), ...(isResuming && { isResuming }) },
        ]
      }),
    )
  }

  /** Handles an input and returns its effects, in the order in which they must be executed. */
  step(input: PrimaryInput): PrimaryEffect[] {
    if (input.type === 'attached') return this.#attach(input.backup)
    if (input.type === 'begun') return this.#begin()
    if (input.type === 'sealed') return this.#seal(input.epoch)
    if (input.type === 'precopied') return this.#precopied(input.changed)
    const backup = this.#backups.get(input.backup)
    // Ignore a response that arrives after its backup was lost.
    if (backup === undefined) return []
    switch (input.type) {
      case 'hello':
        return this.#hello(input.backup, backup, input)
      case 'missing':
        backup.isFilling = false
        unite(backup.missing, input.pages)
        return this.#continueFilling(input.backup, backup)
      case 'hashes':
        return this.#compare(input.backup, backup, input)
      case 'filled':
        backup.isFilling = false
        backup.underWay = undefined
        backup.filledBytes += input.bytes
        unite(backup.missing, input.left)
        return this.#continueFilling(input.backup, backup)
      case 'ack':
        return this.#ack(input.backup, backup, input)
      case 'refused':
        return this.#refused(input.backup, backup, input)
      case 'lost':
        return this.#lose(input.backup, backup)
    }
  }

  #attach(id: NodeId): PrimaryEffect[] {
    if (this.#backups.has(id)) throw new OrderError(`${id} is attached already`)
    this.#backups.set(id, {
      phase: 'greeting',
      applied: undefined,
      missing: new Uint8Array(pageSetBytes(this.#config.pages)),
      isFilling: false,
      isDue: false,
      underWay: undefined,
      filledBytes: 0,
      resyncs: 0,
      comparedPages: 0,
    })
    return [{ type: 'phase', backup: id, phase: 'greeting' }]
  }

  #hello(
    id: NodeId,
    backup: Backup,
    hello: Extract<PrimaryInput, { type: 'hello' }>,
  ): PrimaryEffect[] {
    if (backup.phase !== 'greeting') {
      return this.#drop(id, new OrderError(`${id} said hello again`))
    }
    if (hello.regionBytes !== this.#config.regionBytes) {
      const { regionBytes } = this.#config
      const text = `${id} holds a region of ${hello.regionBytes} bytes, not ${regionBytes}`
      return this.#drop(id, new RegionError(text))
    }
    const known = this.#lost.get(id)
    this.#lost.delete(id)
    const { applied } = hello
    if (
      known !== undefined &&
      applied !== undefined &&
      hello.root === applied.root &&
      known.versions.some((version) => sameVersion(version, applied))
    ) {
      backup.applied = applied
      backup.missing = known.missing
      return this.#resume(id, backup)
    }
    return this.#resynchronise(id, backup, hello.root === 0n)
  }

  /** Starts a full resync. An all-zero image gets the non-zero pages; any other is compared. */
  #resynchronise(id: NodeId, backup: Backup, isZero: boolean): PrimaryEffect[] {
    backup.applied = undefined
    backup.filledBytes = 0
    if (isZero) {
      backup.isFilling = true
      return [
        ...this.#enter(id, backup, 'filling'),
        { type: 'offer', backup: id, mode: 'fill' },
        { type: 'find-missing', backup: id },
      ]
    }
    backup.comparedPages = 0
    return [...this.#enter(id, backup, 'comparing'), { type: 'offer', backup: id, mode: 'compare' }]
  }

  #compare(
    id: NodeId,
    backup: Backup,
    input: Extract<PrimaryInput, { type: 'hashes' }>,
  ): PrimaryEffect[] {
    if (backup.phase !== 'comparing' || input.firstPage !== backup.comparedPages) {
      return this.#drop(id, new OrderError(`${id} sent hashes out of order`))
    }
    addDiffering(backup.missing, input.ours, input.hashes, input.firstPage)
    backup.comparedPages += input.hashes.length / 8
    if (backup.comparedPages < this.#config.pages) return []
    return [...this.#enter(id, backup, 'filling'), ...this.#continueFilling(id, backup)]
  }

  /** Resumes a backup that has returned with a known version. */
  #resume(id: NodeId, backup: Backup): PrimaryEffect[] {
    // If the next checkpoint can carry the missing pages, the image stays promotable until then.
    const isFew = countPages(backup.missing) <= this.#config.joinPagesMax
    if (!isFew) backup.applied = undefined
    return [
      ...this.#enter(id, backup, 'filling'),
      { type: 'offer', backup: id, mode: isFew ? 'resume' : 'fill' },
      ...this.#continueFilling(id, backup),
    ]
  }

  #continueFilling(id: NodeId, backup: Backup): PrimaryEffect[] {
    if (backup.phase !== 'filling' || backup.isFilling || this.#isReady(backup)) return []
    const effects: PrimaryEffect[] = []
    if (backup.applied !== undefined) {
      // It was offered `resume`, but has since fallen too far behind.
      backup.applied = undefined
      effects.push({ type: 'offer', backup: id, mode: 'fill' })
    }
    backup.isFilling = true
    const pages = backup.missing
    backup.underWay = pages
    backup.missing = new Uint8Array(pages.length)
    return [...effects, { type: 'fill', backup: id, pages }]
  }

  #isReady(backup: Backup): boolean {
    return (
      backup.filledBytes >= this.#config.fillBytesMax ||
      countPages(backup.missing) <= this.#config.joinPagesMax
    )
  }

  /**
   * Selects the backups that join with this checkpoint. Its own changes are not counted, because
   * they are sent anyway. Otherwise a writer that changes more than `joinPagesMax` pages per
   * checkpoint would keep a backup out forever.
   */
  #begin(): PrimaryEffect[] {
    let pages: Uint8Array | undefined
    for (const backup of this.#backups.values()) {
      backup.isDue = backup.phase === 'filling' && !backup.isFilling && this.#isReady(backup)
      if (!backup.isDue) continue
      pages ??= new Uint8Array(backup.missing.length)
      unite(pages, backup.missing)
    }
    return pages === undefined ? [] : [{ type: 'hold', pages }]
  }

  #seal({ version, changed }: SealedEpoch): PrimaryEffect[] {
    if (this.#inFlight !== undefined) {
      throw new OrderError(`${formatName(this.#inFlight.version.name)} is still in flight`)
    }
    const effects: PrimaryEffect[] = []
    const base = this.#current
    this.#current = version
    this.#acknowledgers = []
    this.#mismatchPages = undefined
    const awaited = new Set<NodeId>()
    for (const { missing } of this.#lost.values()) unite(missing, changed)
    for (const [id, backup] of this.#backups) {
      if (backup.phase === 'in-sync' && base !== undefined) {
        awaited.add(id)
        effects.push({ type: 'send-epoch', backup: id, base })
        continue
      }
      unite(backup.missing, changed)
      if (!backup.isDue) {
        // It may have become ready during the capture, and now lack too much again.
        effects.push(...this.#continueFilling(id, backup))
        continue
      }
      awaited.add(id)
      effects.push(...this.#enter(id, backup, 'joining'))
      // Copy the set, because it keeps changing while it is sent.
      effects.push({ type: 'send-epoch', backup: id, pages: backup.missing.slice() })
    }
    this.#inFlight = { version, changed, awaited }
    return [...effects, ...this.#complete()]
  }

  /** True if no backup gets deltas, so the shadow may move ahead of the last checkpoint. */
  get mayPrecopy(): boolean {
    return ![...this.#backups.values()].some(({ phase }) => isWithEpochs(phase))
  }

  #precopied(changed: Uint8Array): PrimaryEffect[] {
    if (!this.mayPrecopy) throw new OrderError('a standby is in sync')
    for (const { missing } of this.#lost.values()) unite(missing, changed)
    for (const { missing } of this.#backups.values()) unite(missing, changed)
    return [...this.#backups].flatMap(([id, backup]) => this.#continueFilling(id, backup))
  }

  #ack(
    id: NodeId,
    backup: Backup,
    { version, mismatchPages, isUnusable }: Extract<PrimaryInput, { type: 'ack' }>,
  ): PrimaryEffect[] {
    const inFlight = this.#inFlight
    if (inFlight === undefined || !inFlight.awaited.has(id)) {
      return this.#drop(id, new OrderError(`${id} acknowledged what it was not sent`))
    }
    if (!sameName(version.name, inFlight.version.name)) {
      const names = `${formatName(version.name)}, not ${formatName(inFlight.version.name)}`
      return this.#drop(id, new OrderError(`${id} acknowledged ${names}`))
    }
    if (version.root !== inFlight.version.root) {
      return this.#drop(id, new ImageError(`${id} applied a different image than was sent`))
    }
    backup.applied = inFlight.version
    backup.missing.fill(0)
    backup.resyncs = 0
    if (mismatchPages !== undefined) {
      this.#mismatchPages = (this.#mismatchPages ?? 0) + mismatchPages
    }
    if (!isUnusable) this.#acknowledgers.push(id)
    inFlight.awaited.delete(id)
    const effects = backup.phase === 'joining' ? this.#enter(id, backup, 'in-sync') : []
    return [...effects, ...this.#complete()]
  }

  /** Completes the checkpoint in flight once no acknowledgement is outstanding. */
  #complete(): PrimaryEffect[] {
    if (this.#inFlight === undefined || this.#inFlight.awaited.size > 0) return []
    const { name } = this.#inFlight.version
    this.#inFlight = undefined
    const mismatchPages = this.#mismatchPages
    return [
      {
        type: 'acknowledged',
        name,
        by: this.#acknowledgers,
        ...(mismatchPages !== undefined && { mismatchPages }),
      },
    ]
  }

  #refused(
    id: NodeId,
    backup: Backup,
    { code, text }: Extract<PrimaryInput, { type: 'refused' }>,
  ): PrimaryEffect[] {
    if (!RECOVERABLE_CODES.has(code) || ++backup.resyncs > RESYNC_MAX) {
      return this.#drop(id, new RefusedError(code, text))
    }
    this.#stopAwaiting(id)
    backup.missing.fill(0)
    return [...this.#resynchronise(id, backup, false), ...this.#complete()]
  }

  #lose(id: NodeId, backup: Backup): PrimaryEffect[] {
    this.#backups.delete(id)
    const inFlight = this.#stopAwaiting(id) ? this.#inFlight : undefined
    // The backup may have applied the checkpoint in flight, with the acknowledgement lost.
    const versions = [
      ...(backup.applied === undefined ? [] : [backup.applied]),
      ...(inFlight === undefined ? [] : [inFlight.version]),
    ]
    if (versions.length > 0) {
      if (inFlight !== undefined) unite(backup.missing, inFlight.changed)
      this.#lost.set(id, { versions, missing: backup.missing })
      const [oldest] = this.#lost.keys()
      if (this.#lost.size > LOST_BACKUPS_MAX && oldest !== undefined) this.#lost.delete(oldest)
    }
    return this.#complete()
  }

  /**
   * Removes a backup from the checkpoint in flight, as both awaited and acknowledging: what a
   * disconnected backup holds is unknown until it returns.
   *
   * @returns whether it was awaited
   */
  #stopAwaiting(id: NodeId): boolean {
    this.#acknowledgers = this.#acknowledgers.filter((other) => other !== id)
    return this.#inFlight?.awaited.delete(id) === true
  }

  #drop(id: NodeId, error: Error): PrimaryEffect[] {
    const backup = this.#backups.get(id)
    if (backup === undefined) return []
    this.#backups.delete(id)
    this.#stopAwaiting(id)
    return [{ type: 'drop', backup: id, error }, ...this.#complete()]
  }

  #enter(id: NodeId, backup: Backup, phase: BackupPhase): PrimaryEffect[] {
    backup.phase = phase
    backup.isDue = false
    return [{ type: 'phase', backup: id, phase }]
  }
}

/** The refusals that can be repaired by comparing images and sending a full checkpoint. */
const RECOVERABLE_CODES: ReadonlySet<string> = new Set([
  'ERR_RAM_BASE',
  'ERR_RAM_IMAGE',
  'ERR_RAM_REJECTED',
])

function isWithEpochs(phase: BackupPhase): boolean {
  return phase === 'joining' || phase === 'in-sync'
}

function missingPages({ phase, missing, underWay }: Backup): number {
  // This runs for every checkpoint, so skip the count when nothing can be missing.
  if (phase === 'in-sync') return 0
  const lacked = missing.slice()
  if (underWay !== undefined) unite(lacked, underWay)
  return countPages(lacked)
}
