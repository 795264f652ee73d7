/** The receivers of alerts in the shared state. Their targets are sealed for the full nodes. */
import {
  fullNodeHolders,
  NamedStore,
  openSharedKey,
  type SharedKey,
  shareKey,
} from '@mycelium/component/records'
import * as z from 'zod'
import { RECEIVERS_PREFIX } from '../../constants.ts'
import type { Context } from '../context.ts'
import { target, type Target } from './commands.ts'

const incident = z.object({
  id: z.string(),
  title: z.string(),
  keys: z.array(z.string()).readonly(),
})

const receiver = z.looseObject({
  name: z.string(),
  /** It tells this receiver from earlier ones of its name. */
  id: z.string(),
  kind: z.string(),
  host: z.string(),
  /** The `Target`, sealed for each full node. */
  sealed: z.record(z.string(), z.string()),
  /** The alerts that it has got, so that another sender neither repeats nor forgets them. */
  open: z.array(incident).readonly(),
})
export type Receiver = z.output<typeof receiver>

type Sealed = Pick<Receiver, 'id' | 'sealed'>

export interface AlertsContext extends Context {
  readonly receivers: NamedStore<Receiver>
}

export function createReceiverStore(context: Context): NamedStore<Receiver> {
  return new NamedStore(context, RECEIVERS_PREFIX, receiver)
}

/** Returns the copies of a target for all full nodes. Copies that exist are kept. */
export function sealTarget({ membership }: Context, one: Sealed, secret: Target): Sealed['sealed'] {
  const bytes = Buffer.from(JSON.stringify(secret))
  return shareKey(bytes, sharedKeyOf(one), fullNodeHolders(membership, one.sealed))
}

/** @throws {NotReadyError} the target has not been sealed for this node yet */
export function openTarget({ membership, seed }: Context, one: Receiver): Target {
  const holder = { self: membership.node, seed }
  const bytes = openSharedKey(sharedKeyOf(one), holder, `the receiver ${one.name}`)
  return target.parse(JSON.parse(Buffer.from(bytes).toString()))
}

/** Seals the targets that this node can open for new full nodes, and drops revoked ones. */
export async function shareTargets(context: AlertsContext, signal: AbortSignal): Promise<void> {
  const { receivers, membership } = context
  const isDue = ({ sealed }: Receiver): boolean =>
    membership.node in sealed &&
    fullNodeHolders(membership, sealed).join() !== Object.keys(sealed).join()
  const shared = (now: Receiver | undefined): Receiver | undefined =>
    now && { ...now, sealed: sealTarget(context, now, openTarget(context, now)) }
  for (const { name } of receivers.all.filter(isDue))
    await receivers.replace(name, shared, { signal })
}

function sharedKeyOf({ id, sealed }: Sealed): SharedKey {
  return { purpose: `alert receiver ${id}`, copies: sealed }
}
