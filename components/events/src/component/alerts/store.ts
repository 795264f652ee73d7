/** The receivers of alerts in the shared state. Their targets are sealed for the full nodes. */
import { NamedStore } from '@mycelium/component/records'
import * as z from 'zod'
import { RECEIVERS_PREFIX } from '../../constants.ts'
import type { Context } from '../context.ts'
import { target, type Target } from './commands.ts'
import { TARGET_SECRET } from './secret.ts'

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
  /** When it has got its last weekly message, in ms since 1970. */
  remindedAt: z.number().optional(),
})
export type Receiver = z.output<typeof receiver>

export interface AlertsContext extends Context {
  readonly receivers: NamedStore<Receiver>
}

export function createReceiverStore(context: Context): NamedStore<Receiver> {
  return new NamedStore(context, RECEIVERS_PREFIX, receiver, { acceptsStale: true })
}

/** @throws {NotReadyError} the target has not been sealed for this node yet */
export function openTarget(context: Context, one: Receiver): Target {
  return target.parse(JSON.parse(TARGET_SECRET.open(context, one).toString()))
}
