import { durationText } from './text.ts'

/**
 * Sums up the events `vm.takeover` of a guest. Only one that survives with its memory is taken
 * over, so those of any other guest are from a former mode.
 */
export function takeoverText(
  { name, survive = 'memory' }: { readonly name: string; readonly survive?: string | undefined },
  events: readonly { readonly subject: string; readonly waitedMs?: number | undefined }[],
): string | undefined {
  if (survive !== 'memory') return undefined
  const takeovers = events.filter(({ subject }) => subject === name)
  const waits = takeovers.flatMap(({ waitedMs }) => waitedMs ?? [])
  if (waits.length > 0)
    return `The longest recorded takeover took ${durationText(Math.max(...waits))}.`
  return takeovers.length > 0 ? undefined : 'No takeover is recorded.'
}
