import { randomUUID } from 'node:crypto'
import {
  ConflictError,
  type Handlers,
  NotReadyError,
  requireFullNode,
  type ResultOf,
  UsageError,
} from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import { MANAGER_LEASES } from '@mycelium/management/component'
import { RECEIVERS_MAX } from '../../constants.ts'
import { testMessage } from '../../core/alert-message.ts'
import type { ALERT_COMMANDS, Target } from './commands.ts'
import { checkTarget, deliver } from './deliver.ts'
import { readOverview } from './describe.ts'
import { TARGET_SECRET } from './secret.ts'
import { type AlertsContext, openTarget, type Receiver } from './store.ts'

type Commands = typeof ALERT_COMMANDS

export function handlersOf(context: AlertsContext, stopped: AbortSignal): Handlers<Commands> {
  const { askState } = context
  const onFullNode = <Result>(work: () => Promise<Result>): Promise<Result> => {
    requireFullNode(context, 'send alerts')
    return askState(work)
  }
  return {
    'alerts.add': (input, { signal = stopped }) => onFullNode(() => add(context, input, signal)),
    'alerts.list': (_, { signal = stopped }) => askState(() => list(context, signal)),
    'alerts.test': ({ name }, { signal = stopped }) =>
      onFullNode(() => test(context, name, signal)),
    'alerts.remove': ({ name }, options) =>
      onFullNode(async () => {
        const removed = (now: Receiver | undefined): undefined => {
          if (now === undefined) throw noReceiver(name)
        }
        await context.receivers.replace(name, removed, options)
        return {}
      }),
  }
}

function noReceiver(name: string | undefined): UsageError {
  return new UsageError(
    name === undefined
      ? 'there is no receiver: mycelium alert add KIND URL adds one'
      : `there is no receiver named ${name}: mycelium alert list shows the names`,
  )
}

async function add(
  context: AlertsContext,
  { name, target }: { readonly name: string; readonly target: Target },
  signal: AbortSignal,
): Promise<ResultOf<Commands['alerts.add']>> {
  const host = checkTarget(target)
  const taken = new ConflictError(`a receiver is named ${name} already: remove it, or give --name`)
  const all = await context.receivers.list({ signal })
  if (all.some((one) => one.name === name)) throw taken
  if (all.length >= RECEIVERS_MAX)
    throw new ConflictError(`a network has at most ${RECEIVERS_MAX} receivers`)
  const message = testMessage(await readOverview(context, signal))
  await deliver(target, message, signal).catch((error: unknown) => {
    throw new NotReadyError(`${host} was not added, because the test failed: ${messageOf(error)}`)
  })
  const receiver = { name, id: randomUUID(), kind: target.kind, host, sealed: {}, open: [] }
  const created = (now: Receiver | undefined): Receiver => {
    if (now !== undefined) throw taken
    return TARGET_SECRET.seal(context, receiver, Buffer.from(JSON.stringify(target)))
  }
  await context.receivers.replace(name, created, { signal })
  return {}
}

async function list(
  { receivers, leases }: AlertsContext,
  signal: AbortSignal,
): Promise<ResultOf<Commands['alerts.list']>> {
  const all = await receivers.list({ signal })
  return {
    receivers: all.map(({ name, kind, host, open }) => {
      return { name, kind, host, open: open.map(({ title }) => title) }
    }),
    sender: (await leases.read(MANAGER_LEASES.alerts, { signal })).holder,
  }
}

async function test(
  context: AlertsContext,
  name: string | undefined,
  signal: AbortSignal,
): Promise<ResultOf<Commands['alerts.test']>> {
  const all = await context.receivers.list({ signal })
  const tested = all.filter((one) => name === undefined || one.name === name)
  if (tested.length === 0) throw noReceiver(name)
  const message = testMessage(await readOverview(context, signal))
  const results = tested.map(async (one) => {
    try {
      await deliver(openTarget(context, one), message, signal)
      return { name: one.name }
    } catch (error) {
      return { name: one.name, failure: messageOf(error) }
    }
  })
  return { results: await Promise.all(results) }
}
