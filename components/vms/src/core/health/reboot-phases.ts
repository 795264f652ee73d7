/** The phases of a reboot after a failure, in their order. `reboot-timeline.ts` measures them. */
export const REBOOT_PHASES = [
  'detection',
  'lease',
  'queue',
  'volume',
  'QEMU',
  'kernel',
  'file systems',
  'engine',
  'containers',
  'first answer',
] as const

export type RebootPhase = (typeof REBOOT_PHASES)[number]
/** The milliseconds of each phase that was measured. */
export type RebootPhases = Partial<Record<RebootPhase, number>>

/** Returns the phases among some fields, in their order. Anything but a number is left out. */
export function rebootPhasesIn(fields: Readonly<Record<string, unknown>>): RebootPhases {
  const pairs = REBOOT_PHASES.map((phase) => [phase, Number(fields[phase] ?? NaN)] as const)
  return Object.fromEntries(pairs.filter(([, ms]) => Number.isFinite(ms)))
}

/** Returns a text such as `3.4 s: lease 3.1, volume 0.3`. */
export function describeRebootPhases(phases: RebootPhases): string {
  const seconds = (ms: number): string => (ms / 1_000).toFixed(1)
  const pairs = Object.entries(phases)
  const totalMs = pairs.reduce((sum, [, ms]) => sum + ms, 0)
  return `${seconds(totalMs)} s: ${pairs.map(([name, ms]) => `${name} ${seconds(ms)}`).join(', ')}`
}
