/** What `events` does on the command line. */
import { clientOf, UsageError } from '@mycelium/component'
import { type CommandAction, duration } from '@mycelium/component/cli'
import { describeEvent, type NetworkEvent } from '../../core/merge-events.ts'
import { HISTORY_COMMANDS } from './commands.ts'

interface EventsOptions {
  readonly since?: string
  readonly before?: string
  readonly limit: number
}

export const showEvents: CommandAction<EventsOptions> = async (options, context, [subject]) => {
  const range = { since: timeOf(options.since), before: timeOf(options.before) }
  const input = { ...range, subject, limit: options.limit }
  const found = await clientOf(HISTORY_COMMANDS)('events.list', input, context)
  const { events, unread } = found
  context.result('mycelium.events/1', found, () =>
    events.length > 0 ? events.map(renderEvent) : ['There are no such events.'],
  )
  if (unread.length > 0)
    context.note(`Events may be missing: the history of ${unread.join(', ')} was not read.`)
}

/** Parses an age such as `2h`, or a time as the command prints it. */
function timeOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined
  if (/^[1-9]\d{0,8}[smhd]$/.test(text))
    return Math.max(0, Date.now() - 1_000 * duration(Infinity)(text))
  // A date without a time would be read as UTC.
  const [, day, time = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d\S*))?$/.exec(text) ?? []
  const at = day === undefined ? NaN : Date.parse(`${day}T${time}`)
  if (at >= 0) return at
  throw new UsageError(`${text} is no time: give 30m, 2h, 7d, or "2027-01-31 08:00"`)
}

function renderEvent(event: NetworkEvent): string {
  const local = new Date(event.at - new Date(event.at).getTimezoneOffset() * 60_000)
  const time = local.toISOString().slice(0, '2027-01-31T08:00:00'.length).replace('T', ' ')
  return `${time} ${event.isTrouble ? '!' : ' '} ${describeEvent(event)}`
}
