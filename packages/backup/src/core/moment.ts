/** Reads and writes the times that users type, in the machine's time zone. */
import type { UnixMs } from '@mycelium/interface'

const FORM = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d)(:\d\d)?(Z|[+-]\d\d:\d\d)?)?$/i

/** Returns the last millisecond of a day, a minute or a second, or undefined for any other text. */
export function parseMoment(text: string): UnixMs | undefined {
  const [, day, minute = '23:59', second = ':59', zone = ''] = FORM.exec(text.trim()) ?? []
  const time = Date.parse(`${day}T${minute}${second}.999${zone.toUpperCase()}`)
  // `Date.parse` takes the 31st of any month.
  const isDay = !Number.isNaN(time) && new Date(`${day}T00:00Z`).toISOString().startsWith(`${day}`)
  return isDay ? time : undefined
}

/** Formats a time as {@link parseMoment} reads it. */
export function renderMoment(time: UnixMs): string {
  const local = time - new Date(time).getTimezoneOffset() * 60_000
  return new Date(local).toISOString().slice(0, 19).replace('T', ' ')
}
