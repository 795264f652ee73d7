/** The record of the network's release, and the changes that users and managers make to it. */
import { compareVersions } from '@mycelium/component/core'
import { toDo } from '@mycelium/interface/errors'
import { type Roll, NO_ROLL, withNextTarget } from './roll.ts'
import { UPGRADE_DEFAULTS } from './upgrade-defaults.ts'

export interface UpgradeRelease {
  readonly id: string
  readonly version: string
}

export interface UpgradeOptions {
  readonly trySeconds: number
  readonly holdSeconds: number
  /** The names of the losses that the user has accepted. */
  readonly accepted: readonly string[]
}

export interface Upgrade extends UpgradeOptions {
  /** Each upgrade, undo and resume is a new target. */
  readonly roll: Roll
  /** What the machines are to run. Without it, each runs its installed program. */
  readonly release?: UpgradeRelease | undefined
  /** What an undo returns to. It is absent after an undo, and once the upgrade is finished. */
  readonly former?: { readonly release?: UpgradeRelease | undefined } | undefined
  /** The version of the last finished upgrade. */
  readonly floor?: string | undefined
  readonly isPaused?: boolean | undefined
  /** The machines that this upgrade leaves out. */
  readonly skipped: readonly string[]
  readonly wait?: { readonly reason: string; readonly fix?: string | undefined } | undefined
  /** How far the replacement of old processes has come. It is absent until that has begun. */
  readonly renewal?:
    | { readonly waits: readonly string[]; readonly left: readonly string[] }
    | undefined
  /** How often the replacement of old processes was asked for without an upgrade. */
  readonly renewalCount?: number | undefined
  /** When the last old process was replaced, in ms since 1970. */
  readonly doneAt?: number | undefined
}

/** The next record, or the reason why the change is refused. */
export type UpgradeChange = Upgrade | { readonly refusal: string }

/** How long after it is done an upgrade can be undone. It then finishes by itself. */
export const UNDO_MS = 86_400_000

export const NO_UPGRADE: Upgrade = {
  roll: NO_ROLL,
  ...UPGRADE_DEFAULTS,
  accepted: [],
  skipped: [],
}

const isRolledOut = ({ roll }: Upgrade): boolean => roll.finished === roll.target

/** Begins an upgrade. One to the record's own release is resumed, also for skipped machines. */
export function withRelease(now: Upgrade, release: UpgradeRelease): UpgradeChange {
  if (release.id === now.release?.id) return resumed({ ...now, skipped: [] })
  const { version } = release
  // An upgrade that has not reached all machines is replaced, and is nothing to return to.
  const kept = !isRolledOut(now) && now.former ? now.former.release : now.release
  if (kept && compareVersions(version, kept.version) <= 0) {
    const hint = now.former && isRolledOut(now) ? 'see mycelium upgrade undo' : undefined
    return {
      refusal: toDo(`${version} is not newer than ${kept.version}, which the network has`, hint),
    }
  }
  const floor = kept?.version ?? now.floor
  return resumed({ ...now, release, former: { release: kept }, floor, skipped: [] })
}

/** Continues a paused upgrade, and repeats the try that has stopped one. */
export function resumed(now: Upgrade): Upgrade {
  const over = { wait: undefined, renewal: undefined, doneAt: undefined, isPaused: undefined }
  return { ...now, ...over, roll: withNextTarget(now.roll) }
}

/**
 * Has old processes replaced once more, without a new release.
 *
 * @param accepted - the losses that this renewal may cause. An earlier `standby` does not count.
 */
export function withRenewal(now: Upgrade, accepted: readonly string[]): UpgradeChange {
  const { roll, renewalCount = 0 } = now
  if (!isRolledOut(now) || roll.step || roll.stop)
    return { refusal: toDo('an upgrade is under way', 'see mycelium upgrade status') }
  return {
    ...now,
    accepted: [...new Set([...now.accepted.filter((loss) => loss !== 'standby'), ...accepted])],
    isPaused: undefined,
    renewal: { waits: ['its first step'], left: [] },
    renewalCount: renewalCount + 1,
  }
}

export function undone(now: Upgrade): UpgradeChange {
  if (now.former) return resumed({ ...now, release: now.former.release, former: undefined })
  // An undo that is under way is resumed, so that it can be repeated with other options.
  if (!isRolledOut(now)) return resumed(now)
  const why = now.floor === undefined ? '' : `, and no release before ${now.floor} is taken`
  return { refusal: `there is no unfinished upgrade to undo${why}` }
}

/** Leaves a machine out, also if its try is under way or has stopped the upgrade. */
export function withSkipped(now: Upgrade, node: string): Upgrade {
  const { step, stop } = now.roll
  const roll = {
    ...now.roll,
    step: step?.node === node ? undefined : step,
    stop: stop?.node === node ? undefined : stop,
  }
  return { ...now, roll, wait: undefined, skipped: [...new Set([...now.skipped, node])] }
}

/** Gives up the way back, so that no machine takes an older release any more. */
export function finished(now: Upgrade): UpgradeChange {
  if (now.former === undefined) return { refusal: 'there is no upgrade to finish' }
  if (!isRolledOut(now))
    return {
      refusal: toDo('the upgrade has not reached all machines', 'see mycelium upgrade status'),
    }
  return { ...now, former: undefined, floor: now.release?.version }
}

/** Returns the record with the roll that a move has led to. */
export function withRoll(now: Upgrade, roll: Roll): Upgrade {
  const { step } = now.roll
  // A try of a release that has been replaced meanwhile says nothing about the new one.
  const isStale = step !== undefined && step.target !== roll.target
  // A machine that catches up has old processes again.
  const again = roll.step && { renewal: undefined }
  return { ...now, ...again, roll: isStale ? { ...roll, stop: undefined } : roll }
}

/** Returns the release that a machine is to run, or undefined for its installed program. */
export function releaseFor(
  { release }: Pick<Upgrade, 'release'>,
  installedVersion: string,
): UpgradeRelease | undefined {
  return release && compareVersions(release.version, installedVersion) > 0 ? release : undefined
}
