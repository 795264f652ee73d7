import type { MemberStatus } from '@mycelium/component'
import { namesOfNodes, withNodeNames } from '@mycelium/component/core'
import type { RolloutNode, RolloutSummary } from './commands.ts'
import type { SettingsContext } from './context.ts'
import { reportsIn, type SettingsReport } from './reports.ts'
import type { Rollout } from './store.ts'

/** Describes a rollout from this node's memory, so it needs no majority. */
export function describeRollout(
  context: SettingsContext,
  rollout: Rollout,
): { rollout: RolloutSummary; nodes: RolloutNode[] } {
  const { target } = rollout.roll
  const members = context.members()
  const reports = reportsIn(context)
  const labelOf = ({ node, name }: MemberStatus): string => name ?? node
  const nodes = (target === 0 ? [] : members)
    .toSorted((one, other) => (labelOf(one) < labelOf(other) ? -1 : 1))
    .map((member): RolloutNode => {
      const report = reports.get(member.node)
      const notes = report?.target === target ? [...report.notes] : []
      return { node: member.node, state: stateOf(rollout, member, report), notes }
    })
  const summary = summaryOf(rollout, nodes)
  const message = withNodeNames(summary.message, namesOfNodes(members))
  return { rollout: { revision: target, ...summary, message }, nodes }
}

function stateOf(
  { roll }: Rollout,
  { node, state }: MemberStatus,
  report: SettingsReport | undefined,
): RolloutNode['state'] {
  if (roll.step?.node === node) return 'trying'
  if (report?.target === roll.target && report.isCurrent) return 'current'
  if (roll.stop?.node === node) return 'failed'
  if (state === 'away') return 'away'
  return report === undefined && roll.finished === roll.target ? 'silent' : 'pending'
}

function summaryOf(
  { roll, wait }: Rollout,
  nodes: readonly RolloutNode[],
): Omit<RolloutSummary, 'revision'> {
  const { target, finished, step, stop } = roll
  if (target === 0) return { state: 'done', message: 'the network has no settings' }
  const revision = `revision ${target}`
  if (stop) {
    const back =
      finished === target
        ? 'change the value there: mycelium config set KEY VALUE --on NODE, or in its config.yaml'
        : 'correct the value or the machine and repeat the command, ' +
          `or run mycelium config rollback ${finished}`
    const message = `${revision} is stopped, because it failed on ${stop.node}: ${stop.reason}`
    return { state: 'stopped', message, fix: back }
  }
  if (step) return { state: 'rolling', message: `${revision}: ${step.node} restarts to try it` }
  if (wait?.fix !== undefined)
    return { state: 'blocked', message: `${revision} is blocked: ${wait.reason}`, fix: wait.fix }
  if (wait) return { state: 'rolling', message: `${revision}: ${wait.reason}` }
  const countOf = (wanted: RolloutNode['state']): number =>
    nodes.filter(({ state }) => state === wanted).length
  if (finished !== target) return { state: 'rolling', message: `${revision} is being rolled out` }
  const late = nodes.find(({ state }) => state === 'pending')
  if (late)
    return { state: 'rolling', message: `${revision}: waiting for ${late.node} to store it` }
  const count = countOf('current')
  return { state: 'done', message: `${revision} is on ${count} of ${nodes.length} nodes` }
}
