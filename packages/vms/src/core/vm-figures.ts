/** What the host of a VM tells, for those who watch a node. Pure. */
import type { Metric } from '@mycelium/component/core'

/** Times in milliseconds, of the last checkpoint. */
export interface VmFigures {
  readonly role: 'starting' | 'backup' | 'active' | 'ended'
  readonly pauseMs?: number | undefined
  readonly lagMs?: number | undefined
  readonly backupCount?: number | undefined
  readonly pace?: { readonly state: string; readonly intensity: number } | undefined
}

/** Why somebody should look at a VM that runs here; nothing: it is well. */
export function alertOf(figures: VmFigures, backupsWanted: number): string | undefined {
  const { role, backupCount, pace } = figures
  if (role !== 'active') return undefined
  // Before it has had a backup for the first time nothing is wrong yet.
  if (backupsWanted > 0 && backupCount === 0) return 'no other node holds it'
  if (pace === undefined || pace.state === 'normal') return undefined
  return `its backups do not keep up: ${pace.state}`
}

/** Of the VMs that run here, by name. */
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
    values: active.flatMap(([vm, figures]) => {
      const value = valueOf(figures)
      return value === undefined ? [] : [{ value, labels: { vm } }]
    }),
  })
  const seconds = (ms: number | undefined): number | undefined => ms && ms / 1_000
  return [
    gauge('backups', 'Others that can go on with it.', ({ backupCount }) => backupCount),
    gauge('pause_seconds', 'Of its last checkpoint.', ({ pauseMs }) => seconds(pauseMs)),
    gauge('lag_seconds', 'Until backups held it.', ({ lagMs }) => seconds(lagMs)),
    gauge('slowed_ratio', 'Of the time it shall not run.', ({ pace }) => pace?.intensity),
  ]
}
