import { ConflictError, explainError, NotReadyError, type Release } from '@mycelium/component'
import { compareVersions } from '@mycelium/component/core'
import { checkSignatures, verifyFolder } from '@mycelium/component/signed'
import type { AbortOptions } from '@mycelium/interface'
import type { Advised } from '@mycelium/interface/errors'
import { dueStep, type RollStep } from '../../core/roll.ts'
import { releaseFor, type Upgrade } from '../../core/upgrade.ts'
import { missingApproval } from '../approval.ts'
import { turnOf } from '../machines/turns.ts'
import { longestTryMs, TRY_PURPOSE } from './constants.ts'
import type { UpgradesContext } from './context.ts'
import { checkFormats } from './formats.ts'
import type { ReleaseReport } from './reports.ts'

/** How long a failure that may pass, such as a broken transfer, is not reported as a refusal. */
const PATIENCE_MS = 20_000
/** The time between two attempts grows with the time since the first, up to this. */
const RETRY_MS_MAX = 30_000

/** How far this node is in getting the program of one target. */
interface Preparation {
  readonly target: number
  readonly beganAt: number
  nextAt: number
  isPrepared: boolean
  refusal?: Advised | undefined
}

/** This node's part in an upgrade: it gets and checks the release, and tries it when it is told. */
export class OwnRelease {
  readonly #context: UpgradesContext
  #preparation: Preparation | undefined

  constructor(context: UpgradesContext) {
    this.#context = context
  }

  /** True while this node has a try to begin. */
  get isBusy(): boolean {
    return this.#dueIn(this.#context.store.cached) !== undefined
  }

  get report(): ReleaseReport | undefined {
    const { store, releases, version } = this.#context
    if (store.cached === undefined || releases.isInTry) return undefined
    const { target } = store.cached.roll
    const { isPrepared = false, refusal } =
      this.#preparation?.target === target ? this.#preparation : {}
    const needsTry = this.#wantedIn(store.cached)?.id !== releases.running?.id
    return {
      target,
      needsTry,
      version,
      isPrepared,
      refusal: refusal?.message,
      remedy: refusal?.remedy,
      lastTry: releases.ledger.lastTry,
    }
  }

  async reconcile(options: AbortOptions): Promise<void> {
    const { store, releases, version, membership } = this.#context
    const { cached } = store
    if (cached === undefined || releases.isInTry) return
    // A floor above this daemon's version would let one authority refuse all later releases.
    if (cached.floor !== undefined && compareVersions(cached.floor, version) <= 0)
      await releases.raiseFloor(cached.floor)
    if (this.report?.needsTry && !cached.skipped.includes(membership.node))
      await this.#prepare(cached, options)
    if (this.isBusy && turnOf(this.#context, TRY_PURPOSE) === membership.node)
      await this.#try(options)
  }

  #wantedIn(upgrade: Upgrade): Release | undefined {
    return releaseFor(upgrade, this.#context.releases.installedVersion)
  }

  #dueIn(upgrade: Upgrade | undefined): RollStep | undefined {
    const { membership, releases } = this.#context
    const self = { node: membership.node, lastTry: releases.ledger.lastTry }
    return upgrade && dueStep(upgrade.roll, self)
  }

  async #prepare(upgrade: Upgrade, options: AbortOptions): Promise<void> {
    const { clock, releases } = this.#context
    const { target } = upgrade.roll
    if (this.#preparation?.target !== target)
      this.#preparation = { target, beganAt: clock.now(), nextAt: 0, isPrepared: false }
    const preparation = this.#preparation
    if (preparation.isPrepared || clock.now() < preparation.nextAt) return
    try {
      await this.#obtain(this.#wantedIn(upgrade), options)
      await checkFormats(releases, upgrade, 'run mycelium upgrade resume')
      Object.assign(preparation, { isPrepared: true, refusal: undefined })
    } catch (error) {
      options.signal?.throwIfAborted()
      const ageMs = clock.now() - preparation.beganAt
      preparation.nextAt = clock.now() + Math.min(ageMs / 4, RETRY_MS_MAX)
      const mayPass = !(error instanceof ConflictError) && ageMs < PATIENCE_MS
      preparation.refusal = mayPass ? undefined : explainError(error)
    }
  }

  /** Resolves when this machine may run a release and has it, or rejects with the reason. */
  async #obtain(release: Release | undefined, options: AbortOptions): Promise<void> {
    const { releases, slots } = this.#context
    const { version = releases.installedVersion } = release ?? {}
    const { floor = version } = releases.ledger
    if (compareVersions(version, floor) < 0)
      throw new ConflictError(`${version} is older than ${floor}, whose upgrade is finished`)
    if (release === undefined) return
    const missing = this.#missingApproval(release)
    if (missing !== undefined) throw new NotReadyError(missing)
    const trusted = await releases.trusted()
    try {
      checkSignatures(await verifyFolder(slots.folderOf(release.id)), trusted)
    } catch {
      // It is missing or damaged, or other members have more signatures.
      await slots.fetch(release.id, options)
    }
    await releases.check(release)
  }

  #missingApproval({ id }: Release): Advised | undefined {
    return missingApproval(this.#context, { kind: 'release', name: 'mycelium', id })
  }

  async #try(options: AbortOptions): Promise<void> {
    const { store, releases } = this.#context
    // The cache may still show a step that the manager has given up, or a former target.
    const upgrade = await store.read(options)
    const step = this.#dueIn(upgrade)
    const { target, needsTry, isPrepared } = this.report ?? {}
    if (step === undefined || target !== upgrade.roll.target || (needsTry && !isPrepared)) return
    const release = this.#wantedIn(upgrade)
    // A node that had just joined or returned may have learned of the policy only since.
    if (needsTry && release && this.#missingApproval(release) !== undefined) {
      this.#preparation = undefined
      return
    }
    const times = {
      holdMs: upgrade.holdSeconds * 1_000,
      unhealthyMsMax: upgrade.trySeconds * 1_000,
      limitMs: longestTryMs(upgrade),
    }
    await releases.restartToTry({ id: step.id, release, ...times })
  }
}
