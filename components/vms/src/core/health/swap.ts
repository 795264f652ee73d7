/** Decides whether the kernel may swap out the memory of guests. */
import type { Finding } from '@mycelium/component/core'
import { FINDINGS } from '../findings.ts'

export interface SwapFacts {
  /** The text of /proc/swaps, which has a heading and then a line for each swap area. */
  readonly swaps: string
  /** The text of `cgroup.controllers` in the root of the cgroups of version 2. */
  readonly controllers: string
  /** The texts of `memory.swap.max` in the daemon's cgroup and in those above it. */
  readonly limits: readonly string[]
}

/** Returns the paths of a process's cgroup and its ancestors, given its /proc/PID/cgroup. */
export function cgroupsAbove(membership: string): readonly string[] {
  const names = (/^0::\/(.*)$/m.exec(membership)?.[1] ?? '').split('/').filter(Boolean)
  return ['', ...names.map((_, index) => `/${names.slice(0, index + 1).join('/')}`)]
}

/** Returns the advice for a machine with guests, unless their memory stays in RAM. */
export function swapAdvice({ swaps, controllers, limits }: SwapFacts): Finding | undefined {
  if (!swaps.trim().includes('\n') || limits.some((limit) => limit.trim() === '0')) return undefined
  return FINDINGS[/\bmemory\b/.test(controllers) ? 'swap' : 'swap-without-controller']()
}
