/** Tells `capacity` whether the shared state keeps its majority without some machines. */
import { isReachable, type NodeContext, NotReadyError } from '@mycelium/component'
import type { Forecast } from '@mycelium/component/core'
import type { AbortOptions } from '@mycelium/interface'
import type { Primary } from '../../primary/primary-types.ts'

const MESSAGE = 'the shared state has no majority, so nothing can fail over or be replaced'

export async function forecastVotes(
  context: Pick<NodeContext, 'fabric' | 'mesh' | 'hasDiskFault'>,
  primary: Pick<Primary, 'members' | 'status'>,
  options: AbortOptions,
): Promise<Forecast> {
  const { members } = await primary.members(options)
  const voters = members.filter(({ role }) => role !== 'learner').map(({ node }) => node)
  const working = voters.filter(
    (node) => isReachable(context, node) && !context.hasDiskFault?.(node),
  )
  const { pair } = primary.status()
  if (voters.length === 2 && pair === undefined) {
    throw new NotReadyError('only the two voters know whether their witness can vote', {
      fix: `run this on ${voters.join(' or ')}`,
    })
  }
  return {
    without: (gone) => {
      const lost = working.filter((node) => gone.has(node))
      const left = working.length - lost.length
      const hasMajority = pair
        ? left > 0 && lost.every((node) => pair.mayDie.includes(node))
        : 2 * left > voters.length
      return hasMajority ? [] : [{ severity: 'blocked', message: MESSAGE }]
    },
  }
}
