import { bytesText, renderDuration } from '@mycelium/component/core'
import type { Cost, CostSummary } from './cost-history.ts'

/** Formats the measured cost of a VM: its current rates, and its totals if they cover more. */
export function costLines({ recent, day }: CostSummary): string[] {
  const lines: string[] = []
  if (recent) {
    const rate = (bytes: number): string => `${bytesText((1_000 * bytes) / recent.ms)}/s`
    const percent = Number(((100 * recent.cpuMs) / recent.ms).toFixed(1))
    const amounts = [...amountsOf(recent, rate), `${percent}% of a CPU`]
    lines.push(`cost: ${amounts.join(', ')}, over the last ${renderDuration(recent.ms)}`)
  }
  if (day.ms > (recent?.ms ?? 0)) {
    const amounts = [...amountsOf(day, bytesText), `${renderDuration(day.cpuMs)} of CPU time`]
    const hours = Math.round(day.ms / 3_600_000)
    const part = hours >= 24 ? '' : `, in ${renderDuration(day.ms)} of running`
    lines.push(`last day: ${amounts.join(', ')}${part}`)
  }
  return lines
}

function amountsOf({ sentBytes, writtenBytes }: Cost, format: (bytes: number) => string): string[] {
  return [
    ...(sentBytes === undefined ? [] : [`${format(sentBytes)} to standbys`]),
    ...(writtenBytes === undefined ? [] : [`${format(writtenBytes)} of disk writes`]),
  ]
}
