/** The commands that begin, steer and show an upgrade. */
import {
  ConflictError,
  type Conversation,
  type Handlers,
  isFullNode,
  NEEDS_FULL_NODE,
  type Release,
  UsageError,
} from '@mycelium/component'
import { compareVersions } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import {
  finished,
  NO_UPGRADE,
  resumed,
  undone,
  type Upgrade,
  type UpgradeChange,
  withRelease,
  withRenewal,
  withSkipped,
} from '../../core/upgrade.ts'
import { requestApproval } from '../approval.ts'
import { uploadIn } from '../archive-upload.ts'
import type { Changed, RollOptions, UPGRADE_COMMANDS } from './commands.ts'
import type { UpgradesContext } from './context.ts'
import { describeUpgrade } from './describe.ts'
import { checkFormats } from './formats.ts'

export function upgradeHandlers(context: UpgradesContext): Handlers<typeof UPGRADE_COMMANDS> {
  const { store, askState } = context
  return {
    'upgrades.apply': async (given, options) => await apply(context, given, options),
    'upgrades.status': async (_, options) => {
      // The cache may lag behind the caller's own change, so it serves only without a majority.
      const cached = context.primary.status().leader === undefined ? store.cached : undefined
      return describeUpgrade(context, cached ?? (await askState(() => store.read(options))))
    },
    'upgrades.pause': async (_, options) => await commit(context, paused, options),
    'upgrades.resume': async (given, options) =>
      await commit(context, (now) => resumed(withOptions(begun(now), given)), options),
    'upgrades.skip': async ({ node }, options) => {
      if (!context.members().some((one) => one.node === node))
        throw new UsageError(`${node} is not a member`, { remedy: 'see mycelium nodes' })
      return await commit(context, (now) => withSkipped(begun(now), node), options)
    },
    'upgrades.undo': async (given, options) =>
      await commit(context, (now) => undone(withOptions(undoable(context, now), given)), options),
    'upgrades.renew': async ({ accept }, options) =>
      await commit(context, (now) => withRenewal(now, accept), options),
    'upgrades.finish': async (_, options) => await commit(context, finished, options),
  }
}

function begun(now: Upgrade): Upgrade {
  if (now.roll.target > 0 || now.renewal) return now
  throw new ConflictError('there is no upgrade', { remedy: 'begin one with mycelium upgrade FILE' })
}

function undoable(context: UpgradesContext, now: Upgrade): Upgrade {
  if (now.former === undefined || describeUpgrade(context, now).upgrade.canUndo) return now
  throw new ConflictError('the way back was given up with --accept undo', {
    remedy: 'upgrade to a later release',
  })
}

function paused(now: Upgrade): UpgradeChange {
  const isDone = begun(now).renewal?.waits.length === 0 && now.wait === undefined
  return isDone ? { refusal: 'no upgrade is under way' } : { ...now, isPaused: true }
}

/** Options that are not given keep their values, and accepted losses add up. */
function withOptions(now: Upgrade, given: RollOptions): Upgrade {
  const { trySeconds = now.trySeconds, holdSeconds = now.holdSeconds, accept } = given
  return { ...now, trySeconds, holdSeconds, accepted: [...new Set([...now.accepted, ...accept])] }
}

function checkAuthority(context: UpgradesContext): void {
  if (!isFullNode(context))
    throw new ConflictError('only full nodes manage upgrades', { remedy: NEEDS_FULL_NODE })
}

function accepted(change: UpgradeChange): Upgrade {
  if ('refusal' in change) throw new ConflictError(change.refusal)
  return change
}

/** Writes a change, and proposes the release if it needs a decision that it lacks. */
async function commit(
  context: UpgradesContext,
  change: (now: Upgrade) => UpgradeChange,
  options: AbortOptions,
): Promise<Changed> {
  checkAuthority(context)
  const { store, askState } = context
  const { roll, release, isPaused } = await askState(() =>
    store.change((now) => accepted(change(now)), options),
  )
  const subject = release && ({ kind: 'release', name: 'mycelium', id: release.id } as const)
  const proposal = subject && !isPaused && (await requestApproval(context, subject, options))
  return { target: roll.target, version: release?.version, ...(proposal && { proposal }) }
}

async function apply(
  context: UpgradesContext,
  given: RollOptions,
  { conversation, signal }: AbortOptions & { readonly conversation: Conversation },
): Promise<Changed> {
  checkAuthority(context)
  const { slots, uploads, releases, store, askState, audit } = context
  const options = { ...(signal && { signal }) }
  const changeTo = (release: Release) => (now: Upgrade) => {
    const { trySeconds, holdSeconds } = NO_UPGRADE
    // What was accepted for one release is not accepted for the next.
    const fresh = release.id === now.release?.id ? {} : { trySeconds, holdSeconds, accepted: [] }
    return withRelease(withOptions({ ...now, ...fresh }, given), release)
  }
  const before = await askState(() => store.read(options))
  let id = ''
  try {
    const { manifest } = await slots.add(uploadIn(conversation), (head) => {
      const { version } = head.manifest
      accepted(changeTo({ id: head.id, version })(before))
      if (head.id !== before.release?.id) checkIsNewer(context, before, version)
      uploads.add((id = head.id))
    })
    const release = { id, version: manifest.version }
    await releases.check(release)
    await checkFormats(releases, accepted(changeTo(release)(before)), 'repeat this with')
    audit.append({ event: 'release:added', ...release })
    return await commit(context, changeTo(release), options)
  } catch (error) {
    uploads.delete(id)
    throw error
  }
}

/** Refuses a release that no node would take, such as one that was packed without a new version. */
function checkIsNewer(context: UpgradesContext, now: Upgrade, version: string): void {
  const { nodes } = describeUpgrade(context, now)
  const isNewer = (other = '0.0.0'): boolean => compareVersions(version, other) > 0
  if (now.roll.finished !== now.roll.target || nodes.some((one) => isNewer(one.version))) return
  const [oldest] = nodes.flatMap((one) => one.version ?? []).sort(compareVersions)
  throw new ConflictError(`${version} is not newer than ${oldest}, which the nodes run`, {
    remedy: 'pack with a higher --as',
  })
}
