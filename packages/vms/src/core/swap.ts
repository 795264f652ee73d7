/** Decides whether the kernel may swap out the memory of guests. */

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
export function swapAdvice({
  swaps,
  controllers,
  limits,
}: SwapFacts): { readonly message: string; readonly fix: string } | undefined {
  if (!swaps.trim().includes('\n') || limits.some((limit) => limit.trim() === '0')) return undefined
  const message = 'this machine may swap out the memory of guests, which makes a takeover slow'
  const remedy = /\bmemory\b/.test(controllers)
    ? 'run the node under its current unit (sudo mycelium up --systemd)'
    : "add cgroup_enable=memory to the kernel's command line and reboot, since the unit needs " +
      'the memory controller of cgroup v2 to prevent that'
  return { message, fix: `${remedy}. Or turn swap off` }
}
