/** Collects the duties of a machine from the components of this node and of that machine. */
import { type Departure, isReachable, type Loss } from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import type { MachineState } from '../../core/drain-steps.ts'
import { type Verdict, whatIsLost } from '../../core/losses.ts'
import { leavingWith, type TurnRecord } from '../../core/turn.ts'
import type { Context } from './context.ts'
import { ask } from './peer-rpc.ts'

export interface Assessment {
  /** Undefined if the machine is unreachable. */
  readonly machine: MachineState | undefined
  readonly verdict: Verdict<Loss>
}

/** Checks what is lost if the machine goes now. Rejects if any component cannot tell. */
export async function assess(
  context: Context,
  record: TurnRecord,
  departure: Omit<Departure, 'scope'>,
  options: AbortOptions,
): Promise<Assessment> {
  const { node } = departure
  // This checks each connection, since one to a machine that has just lost power still looks open.
  await context.call('nodes', {}, options)
  const { machine, duties = [] } = isReachable(context, node)
    ? await ask(context, node, { type: 'inspect', departure }, options)
    : {}
  const shared = await context.workload?.beforeLeaving?.(
    { ...departure, scope: 'network' },
    options,
  )
  const silent = context.members().filter(({ state, isSilent }) => state === 'away' || isSilent)
  const gone = [...leavingWith(record, node), ...silent.map((member) => member.node)]
  const { losses, ...rest } = whatIsLost(gone, [...(shared ?? []), ...duties])
  const distinct = new Map(losses.map((loss) => [loss.message, loss]))
  return { machine, verdict: { ...rest, losses: [...distinct.values()] } }
}
