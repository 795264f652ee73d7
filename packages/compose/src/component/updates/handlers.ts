/** Handles the commands that check for updates and schedule them. */
import { UsageError, withRemedy } from '@mycelium/component'
import { splitRemedy, windowComplaint } from '@mycelium/component/core'
import { type Schedule, windowOf, windowText } from '../../core/updates/schedule.ts'
import type { Call } from '../call.ts'
import type { Input, Result } from '../commands.ts'
import type { Context } from '../context.ts'
import { withProjectLock } from '../project-lock.ts'
import { checkImages, checkSystem } from './check.ts'
import { briefCauseOf, describeUpdates } from './describe.ts'
import { changeUpdates } from './store.ts'

export async function checkUpdates(
  context: Context,
  { name, only }: Input<'project.check-updates'>,
  call: Call,
): Promise<Result<'project.check-updates'>> {
  const { records, updates } = context
  const record = await records.get(name, call)
  const check = (own: Call) => checkImages(context, record, own)
  const found = only === 'system' ? undefined : await withProjectLock(context, name, call, check)
  const failures = found?.failures.map(({ message }) => message) ?? []
  if (only !== 'images') {
    await checkSystem(context, call).catch((error: unknown) => {
      call.signal.throwIfAborted()
      const [cause, remedy] = splitRemedy(withRemedy(error))
      failures.push(`its system: ${briefCauseOf(cause)}${remedy ? `. To do: ${remedy}` : ''}`)
    })
  }
  const known = describeUpdates(context, record, await updates.read(call)).updates
  return {
    images: [...new Set(found?.newer.flatMap(({ services }) => services))],
    system: only !== 'images' && known?.system === true,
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
  return applying ? { window: windowText(applying) } : {}
}

export async function scheduleAll(
  context: Context,
  { part, window }: Input<'project.schedule-all'>,
  call: Call,
): Promise<Result<'project.schedule-all'>> {
  const choice = choiceOf(context, window)
  await context.updates.change((now) => ({ schedule: { ...now.schedule, [part]: choice } }), call)
  return choice === 'off' ? {} : { window: windowText(choice) }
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
