/** Computes the load of a machine from the counters of its kernel. */

export interface Counters {
  /** The monotonic time of the reading. */
  readonly atMs: number
  readonly busyTicks: number
  readonly allTicks: number
  /** The bytes that each interface has received and sent. */
  readonly interfaceBytes: ReadonlyMap<string, number>
}

export interface Rates {
  readonly cpuPercent: number
  /** The traffic of the busiest interface. A sum would count a bridge's packets twice. */
  readonly networkBytesPerSecond: number
}

/** Parses `/proc/stat` and `/proc/net/dev`, as proc_stat(5) and proc_pid_net(5) describe them. */
export function parseCounters(read: { stat: string; devices: string; atMs: number }): Counters {
  const numbersIn = (text: string): number[] => text.trim().split(/\s+/).map(Number)
  // The columns after the eighth are the time of guests, which the first two include.
  const ticks = numbersIn(/^cpu (.*)/.exec(read.stat)?.[1] ?? '').slice(0, 8)
  const [, , , idle = 0, ioWait = 0] = ticks
  const allTicks = ticks.reduce((sum, one) => sum + one, 0)
  const interfaceBytes = new Map<string, number>()
  for (const [, name = '', columns = ''] of read.devices.matchAll(/^ *(\S+):(.*)$/gm)) {
    const { 0: received = 0, 8: sent = 0 } = numbersIn(columns)
    if (name !== 'lo') interfaceBytes.set(name, received + sent)
  }
  return { atMs: read.atMs, allTicks, busyTicks: allTicks - idle - ioWait, interfaceBytes }
}

/** Returns the average rates between two readings. A counter that was reset counts as idle. */
export function ratesBetween({ from, to }: { from: Counters; to: Counters }): Rates {
  const share = (to.busyTicks - from.busyTicks) / Math.max(1, to.allTicks - from.allTicks)
  const moved = [...to.interfaceBytes].map(
    ([name, bytes]) => bytes - (from.interfaceBytes.get(name) ?? bytes),
  )
  const seconds = Math.max(1, to.atMs - from.atMs) / 1_000
  return {
    cpuPercent: Math.round(100 * Math.min(1, Math.max(0, share))),
    networkBytesPerSecond: Math.round(Math.max(0, ...moved) / seconds),
  }
}
