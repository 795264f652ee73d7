/** Finds what the restart of a daemon would cost the network. */
import { isDrained, type Loss, type NodeContext } from '@mycelium/component'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import type { PrimaryState } from '@mycelium/spores/component'
import { type Verdict, whatIsBehind, whatIsLost } from '../../core/losses.ts'

/**
 * Checks whether a daemon may restart now. Unlike a drain, a restart moves nothing, and guests
 * outlive it. So only the majority can be lost, and only replicas that catch up are waited for.
 */
export async function lostByRestart(
  context: NodeContext & PrimaryState,
  { node, accepted }: { readonly node: NodeId; readonly accepted: readonly string[] },
  options: AbortOptions,
): Promise<Pick<Verdict<Loss>, 'losses' | 'waits'>> {
  const { workload, primary } = context
  // This checks each connection, since one to a machine that has just lost power still looks open.
  await context.call('nodes', {}, options)
  const departure = { node, state: 'maintenance', scope: 'network', accepted, moved: [] } as const
  const all = (await workload?.beforeLeaving?.(departure, options)) ?? []
  const dutiesOf = (loss: string) =>
    accepted.includes(loss) ? [] : all.filter((duty) => duty.loss.name === loss)
  const { members } = await primary.members(options)
  const isLearner = (id: string): boolean =>
    members.some((one) => one.node === id && one.role === 'learner')
  // The duty that needs most holders is the vote. The leadership passes on by an election.
  const votes = dutiesOf('majority')
    .toSorted((one, other) => other.needed - one.needed)
    .slice(0, 1)
    .map((duty) => ({ ...duty, candidates: duty.candidates.filter((id) => !isLearner(id)) }))
  const absent = context
    .members()
    .filter(
      (one) =>
        one.state === 'away' || one.isSilent || isDrained(workload?.drainOf?.(one.node as NodeId)),
    )
  const gone = [node, ...absent.map((one) => one.node)]
  const { losses, waits } = whatIsLost(gone, votes)
  return { losses, waits: [...waits, ...whatIsBehind(gone, dutiesOf('volume'))] }
}
