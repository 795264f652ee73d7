import type { MemberStatus } from '@mycelium/component'
import { compareVersions, namesOfNodes, withNodeNames } from '@mycelium/component/core'
import type { NodeId } from '@mycelium/interface'
import type { Upgrade } from '../../core/upgrade.ts'
import type { UpgradeNode, UpgradeStatus, UpgradeSummary } from './commands.ts'
import { UNDO_LOSS } from './constants.ts'
import type { UpgradesContext } from './context.ts'
import { type ReleaseReport, reportsIn } from './reports.ts'

/** Describes an upgrade from this node's memory, so it needs no majority. */
export function describeUpgrade(context: UpgradesContext, upgrade: Upgrade): UpgradeStatus {
  const members = context.members()
  const reports = reportsIn(context)
  const labelOf = ({ node, name }: MemberStatus): string => name ?? node
  const nodes = members
    .toSorted((one, other) => (labelOf(one) < labelOf(other) ? -1 : 1))
    .map((member): UpgradeNode => {
      const report = reports.get(member.node)
      const version = report?.version ?? context.directory.node(member.node as NodeId)?.version
      return {
        node: member.node,
        ...(version && { version }),
        state: stateOf(upgrade, member, report),
      }
    })
  const named = (text: string): string => withNodeNames(text, namesOfNodes(members))
  const { state, message, fix } = summaryOf(upgrade, nodes)
  const { roll, release, renewal, trySeconds, holdSeconds } = upgrade
  const summary = {
    target: roll.target,
    ...release,
    state,
    message: named(message),
    ...(fix !== undefined && { fix: named(fix) }),
    canUndo: canUndo(upgrade, nodes),
  }
  return { upgrade: summary, nodes, left: renewal?.left.map(named) ?? [], trySeconds, holdSeconds }
}

/** An upgrade that no machine has taken can be called off, whatever was accepted. */
function canUndo({ former, accepted, release }: Upgrade, nodes: readonly UpgradeNode[]): boolean {
  const isTaken = nodes.some(
    ({ state, version }) => state === 'trying' || version === release?.version,
  )
  return former !== undefined && !(accepted.includes(UNDO_LOSS) && isTaken)
}

function stateOf(
  { roll, skipped }: Upgrade,
  { node, state }: MemberStatus,
  report: ReleaseReport | undefined,
): UpgradeNode['state'] {
  if (roll.step?.node === node) return 'trying'
  const isReported = report?.target === roll.target
  if (roll.target === 0 || (isReported && !report.needsTry)) return 'current'
  if (skipped.includes(node)) return 'skipped'
  if (roll.stop?.node === node) return 'failed'
  if (state === 'away') return 'away'
  if (isReported && report.refusal !== undefined) return 'refusing'
  return report === undefined && roll.finished === roll.target ? 'silent' : 'pending'
}

function summaryOf(
  upgrade: Upgrade,
  nodes: readonly UpgradeNode[],
): Pick<UpgradeSummary, 'state' | 'message' | 'fix'> {
  const { roll, release, wait, isPaused, renewal, doneAt } = upgrade
  const { target, finished, step, stop } = roll
  // The upgrade itself is over, or there was none.
  const isRenewal = Boolean(renewal?.waits.length) && (target === 0 || doneAt !== undefined)
  if (target === 0 && !isRenewal)
    return { state: 'done', message: 'each node runs its installed program' }
  const goal = release ? `the change to ${release.version}` : 'the return to the installed programs'
  const what = isRenewal ? 'the renewal of old processes' : goal
  if (stop) {
    const message = `${what} is stopped, because it failed on ${stop.node}: ${stop.reason}`
    const undo = canUndo(upgrade, nodes) ? ', mycelium upgrade undo' : ''
    const skip = `mycelium upgrade skip ${stop.node}`
    const fix = `see its log, then run mycelium upgrade resume${undo} or ${skip}`
    return { state: 'stopped', message, fix }
  }
  if (step && step.target !== target)
    return { state: 'rolling', message: `${what}: ${step.node} ends its earlier try first` }
  if (step) return { state: 'rolling', message: `${what}: ${step.node} restarts to try it` }
  if (isPaused)
    return { state: 'paused', message: `${what} is paused`, fix: 'mycelium upgrade resume' }
  if (wait?.fix !== undefined)
    return { state: 'blocked', message: `${what} is blocked: ${wait.reason}`, fix: wait.fix }
  if (wait) return { state: 'rolling', message: `${what}: ${wait.reason}` }
  const countOf = (...wanted: readonly UpgradeNode['state'][]): number =>
    nodes.filter(({ state }) => wanted.includes(state)).length
  if (finished !== target || countOf('pending', 'refusing') > 0 || renewal === undefined)
    return { state: 'rolling', message: `${what} is under way` }
  if (renewal.waits.length > 0)
    return { state: 'rolling', message: `${what}: waiting for ${renewal.waits.join('; ')}` }
  const run = release ? `have ${versionsOf(release.version, nodes)}` : 'run their installed program'
  return { state: 'done', message: `${countOf('current')} of ${nodes.length} nodes ${run}` }
}

/** A machine runs its installed package instead of the release, if that is newer. */
function versionsOf(released: string, nodes: readonly UpgradeNode[]): string {
  const isAhead = nodes.some(
    ({ state, version = released }) =>
      state === 'current' && compareVersions(version, released) > 0,
  )
  return isAhead ? `${released} or a newer package` : released
}
