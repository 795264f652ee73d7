/** Begins the replacement of this node's key, if the network can do without its present id. */
import {
  callerOf,
  isReachable,
  type Loss,
  NotReadyError,
  requireFullNode,
} from '@mycelium/component'
import { SecretStore } from '@mycelium/component/records'
import { recoveryOf } from '@mycelium/identity'
import type { AbortOptions, NodeId } from '@mycelium/interface'
import { whatIsLost } from '../../core/losses.ts'
import type { MACHINE_COMMANDS } from '../machines/commands.ts'
import { RESTART } from './constants.ts'
import type { Context } from './context.ts'
import { readReplacement, writeReplacement } from './store.ts'

/** Returns true for a loss that a drain's user may accept, but a new id could not make good. */
const isLasting = ({ name }: Loss): boolean => name === 'data' || name === 'majority'

export async function replaceKey(context: Context, options: AbortOptions): Promise<NodeId> {
  const { membership } = context
  const { node: former } = membership
  const recovery = recoveryOf(membership)
  requireFullNode(context, 'replace their key with this command')
  if (recovery.hasNextKey())
    throw new NotReadyError('this node has a new key already', { fix: RESTART })
  if (await readReplacement(context))
    throw new NotReadyError('the last replacement is not complete', { fix: 'see mycelium status' })
  const others = (membership.status().network?.authorities ?? []).filter(
    (node) => node !== former && isReachable(context, node),
  )
  if (others.length === 0) {
    throw new NotReadyError('no other full node is running to keep the data and the secrets', {
      fix:
        'start one, or join one with mycelium code create, and repeat this when ' +
        'mycelium overview shows that it has its copies',
    })
  }
  await checkDrained(context, options)
  await context.askState(() => checkSecrets(context, others, options))
  const { name } = context.members().find(({ isSelf }) => isSelf) ?? {}
  const labels = [...(context.labels?.().get(former) ?? [])]
  await context.keepFormerKey?.()
  return await recovery.addNextKey((next) =>
    writeReplacement(context, { former, next, name, labels }),
  )
}

/** Throws unless all work has left, and the data and the majority exist without this node. */
async function checkDrained(context: Context, options: AbortOptions): Promise<void> {
  const { node } = context.membership
  const call = callerOf<typeof MACHINE_COMMANDS>(context)
  const planOf = async (isForGood: boolean) =>
    (await call('machines.drain', { node, isForGood, isPlan: true }, options)).machines
  const lasting = (await planOf(true)).flatMap(({ losses }) => losses).find(isLasting)
  if (lasting) {
    const why = `the network must be able to do without this node, but then ${lasting.message}`
    throw new NotReadyError(why, { fix: lasting.fix ?? 'give another machine a copy first' })
  }
  const { drains } = await call('machines.show', {}, options)
  const own = drains.find((one) => one.node === node && one.purpose === 'drain')
  if (own?.phase !== 'drained' || (await planOf(false)).some(({ steps }) => steps.length > 0)) {
    throw new NotReadyError('this node restarts under a new id, so its work must move first', {
      fix: `mycelium drain ${node}, and then repeat this`,
    })
  }
  const leaving = { node, state: 'maintenance', scope: 'network', accepted: [], moved: [] } as const
  const duties = await context.workload?.beforeLeaving?.({ ...leaving, getsNewId: true }, options)
  const [wait] = whatIsLost([node], duties?.filter(({ loss }) => isLasting(loss)) ?? []).waits
  if (wait !== undefined) {
    throw new NotReadyError(`a new id does not keep everything, so this must wait for ${wait}`, {
      fix: `mycelium drain ${node} --for-good, and then repeat this`,
    })
  }
  const [only] = (await context.workload?.irreplaceable?.()) ?? []
  if (only === undefined) return
  throw new NotReadyError(`this node may be the only one with ${only}`, {
    fix: 'move that to another machine, or turn it off here',
  })
}

/** Throws if this node has a sealed secret that none of the others could seal for its new key. */
async function checkSecrets(
  context: Context,
  others: readonly string[],
  options: AbortOptions,
): Promise<void> {
  for (const secret of await context.declaredSecrets()) {
    if (secret.spec.purposeOf === undefined) continue
    for (const { entry } of await new SecretStore(context, secret).list(options)) {
      const holders = secret.holdersOf(entry)
      if (!secret.isHeld(context, entry) || others.some((node) => holders.includes(node))) continue
      throw new NotReadyError(`no other running full node has the key of ${secret.spec.owner}`, {
        fix: 'start all full nodes, and try again in a minute',
      })
    }
  }
}
