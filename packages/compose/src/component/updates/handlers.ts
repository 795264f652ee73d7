/** Handles the commands that check for updates and schedule them. */
import { explainError, UsageError } from '@mycelium/component'
import { windowComplaint } from '@mycelium/component/core'
import { toDo, withoutRemedy } from '@mycelium/interface/errors'
import { within } from '@mycelium/interface/system'
import { type Schedule, windowOf, windowText } from '../../core/updates/schedule.ts'
import type { Call } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { withEngine } from '../guest/engine-access.ts'
import { withProjectLock } from '../project-lock.ts'
import { payerOfCommand } from '../shared-slots.ts'
import type { ProjectRecord } from '../store.ts'
import { checkImages, checkSystem } from './check.ts'
import { briefCauseOf, describeUpdates, isSecurityUpdate } from './describe.ts'
import { changeUpdates } from '../update-store.ts'

/** How long setting a window waits for the labels of a project's services. */
const LABELS_MS_MAX = 10_000

export async function checkUpdates(
  context: Context,
  { name, only }: Input<'project.check-updates'>,
  call: Call,
): Promise<Result<'project.check-updates'>> {
  const { records, updates } = context
  const record = await records.get(name, call)
  const payer = payerOfCommand(call.actor)
  const wanted = { record, payer, isUnlimited: payer === undefined }
  const check = (own: Call) => checkImages(context, wanted, own)
  const found = only === 'system' ? undefined : await withProjectLock(context, name, call, check)
  const failures = found?.failures.map(({ message }) => message) ?? []
  if (only !== 'images') {
    await checkSystem(context, call).catch((error: unknown) => {
      call.signal.throwIfAborted()
      const said = explainError(error)
      failures.push(toDo(`its system: ${briefCauseOf(withoutRemedy(said))}`, said.remedy))
    })
  }
  const network = await updates.read(call)
  const system = only !== 'images' && describeUpdates(context, record, network).updates?.system
  const isSecurity = system ? isSecurityUpdate(context, name, network) : undefined
  return {
    images: [...new Set(found?.newer.flatMap(({ services }) => services))],
    system: system === true,
    ...(isSecurity !== undefined && { isSecurity }),
    failures,
  }
}

export async function schedule(
  context: Context,
  { name, part, window }: Input<'project.schedule'>,
  call: Call,
): Promise<Result<'project.schedule'>> {
  const { records, updates } = context
  const choice = window === 'network' ? undefined : choiceOf(context, window)
  const record = await changeUpdates(
    records,
    await records.get(name, call),
    (now) => ({ schedule: { ...now.schedule, [part]: choice } }),
    call,
  )
  const { schedule: network } = await updates.read(call)
  const applying = windowOf(part, { own: record.updates?.schedule, network })
  if (applying === undefined) return {}
  const unmarked = part === 'images' && (await unmarkedOf(context, [record], call))
  return { window: windowText(applying), ...unmarked }
}

export async function scheduleAll(
  context: Context,
  { part, window }: Input<'project.schedule-all'>,
  call: Call,
): Promise<Result<'project.schedule-all'>> {
  const choice = choiceOf(context, window)
  await context.updates.change((now) => ({ schedule: { ...now.schedule, [part]: choice } }), call)
  if (choice === 'off') return {}
  const following = (await context.records.list(call)).filter(
    ({ updates }) => updates?.schedule?.images === undefined,
  )
  const unmarked = part === 'images' && (await unmarkedOf(context, following, call))
  return { window: windowText(choice), ...unmarked }
}

/** Asks the engines that answer which services Watchtower's opt-in mode would have left alone. */
async function unmarkedOf(
  context: Context,
  records: readonly ProjectRecord[],
  call: Call,
): Promise<Pick<Result<'project.schedule'>, 'unmarked'>> {
  const ask = async (record: ProjectRecord) => {
    const services = await within(LABELS_MS_MAX, call.signal, (signal) =>
      withEngine(context, record, (engine) => engine.unmarkedServices({ signal })),
    ).catch(() => [])
    return services.length > 0 ? [{ project: record.name, services }] : []
  }
  const deployed = records.filter(({ stage }) => stage === 'deployed')
  const unmarked = (await Promise.all(deployed.map(ask))).flat()
  return unmarked.length > 0 ? { unmarked } : {}
}

function choiceOf(
  { clock }: Context,
  window: Input<'project.schedule-all'>['window'],
): NonNullable<Schedule['images']> {
  if (window === 'off') return window
  const complaint = windowComplaint(window)
  if (complaint) throw new UsageError(complaint)
  return { ...window, since: clock.unixMs() }
}
