/** Derives alerts and metrics from the state that a VM's host process reports, without I/O. */
import type { Metric } from '@mycelium/component/core'
import type { Cost } from '../costs/cost-history.ts'
import type { DelayFigures } from '../health/delay-watch.ts'

/** The reported state. Times are in milliseconds and refer to the last checkpoint. */
export interface VmFigures {
  readonly role: 'starting' | 'backup' | 'active' | 'ended'
  readonly pauseMs?: number | undefined
  readonly lagMs?: number | undefined
  readonly backupCount?: number | undefined
  readonly pace?: { readonly state: string; readonly intensity: number } | undefined
  readonly delay?: DelayFigures | undefined
}

/** Returns why a VM that runs here needs attention, or undefined if it is healthy. */
export function alertOf(figures: VmFigures, standbysWanted: number): string | undefined {
  const { role, backupCount: standbysInSync, pace, delay } = figures
  if (role !== 'active') return undefined
  // The count is undefined until the first standby is in sync, which is no reason for an alert.
  if (standbysWanted > 0 && standbysInSync === 0) return 'it has no standby in sync'
  if (pace === undefined || pace.state === 'normal') return undefined
  // With a target delay, a full buffer is routine. It endangers only output that does not wait.
  if (delay && pace.state !== 'best-effort') return undefined
  return `its standbys do not keep up: ${pace.state}`
}

/** Returns the metrics of the VMs that run here, labelled by name. */
export function vmMetrics(hosts: readonly (readonly [string, VmFigures])[]): readonly Metric[] {
  const active = hosts.filter(([, { role }]) => role === 'active')
  const gauge = (
    name: string,
    help: string,
    valueOf: (figures: VmFigures) => number | undefined,
  ): Metric => ({
    name: `mycelium_vm_${name}`,
    type: 'gauge',
    help,
    values: byVm(active, valueOf),
  })
  const seconds = (ms: number | undefined): number | undefined => ms && ms / 1_000
  return [
    gauge('backups', 'Number of standbys that are in sync.', (figures) => figures.backupCount),
    gauge('pause_seconds', 'How long the last checkpoint paused the VM.', ({ pauseMs }) =>
      seconds(pauseMs),
    ),
    gauge('lag_seconds', 'Time until the standbys had the last checkpoint.', ({ lagMs }) =>
      seconds(lagMs),
    ),
    gauge('delay_seconds', 'Longest wait of output in the last 10 seconds.', ({ delay }) =>
      seconds(delay?.delayMs),
    ),
    gauge('max_delay_seconds', 'Target for that wait.', ({ delay }) => seconds(delay?.maxDelayMs)),
    gauge(
      'slowed_ratio',
      'Fraction of time that throttling holds the VM back.',
      ({ pace, delay }) => delay?.slowdown ?? pace?.intensity,
    ),
  ]
}

/** Returns the counters of what each VM costs this machine, as its active host or as a standby. */
export function costMetrics(totals: readonly (readonly [string, Cost])[]): readonly Metric[] {
  const counter = (
    name: string,
    help: string,
    valueOf: (cost: Cost) => number | undefined,
  ): Metric => ({
    name: `mycelium_vm_${name}`,
    type: 'counter',
    help,
    values: byVm(totals, valueOf),
  })
  return [
    counter('sent_bytes', 'Bytes sent to the other hosts of the VM.', (cost) => cost.sentBytes),
    counter('written_bytes', 'Bytes written to disk for the VM.', (cost) => cost.writtenBytes),
    counter('cpu_seconds', 'CPU time of its host process and QEMU.', (cost) => cost.cpuMs / 1_000),
  ]
}

function byVm<Figures>(
  vms: readonly (readonly [string, Figures])[],
  valueOf: (figures: Figures) => number | undefined,
): Metric['values'] {
  return vms.flatMap(([vm, figures]) => {
    const value = valueOf(figures)
    return value === undefined ? [] : [{ value, labels: { vm } }]
  })
}
