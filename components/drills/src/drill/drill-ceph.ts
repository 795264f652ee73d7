import { join } from 'node:path'
import { type LocalCeph, startLocalCeph, whyNoLocalCeph } from '@mycelium/ceph/testing'
import { NotReadyError } from '@mycelium/component'
import type { Formation } from './formation.ts'
import type { Place } from './wire.ts'

/** The standard port of a monitor, which is free on a simulated machine. */
const MONITOR_PORT = 3_300

/** Starts a Ceph with one OSD on a simulated machine. */
export async function startDrillCeph(
  { address, prefix }: Place,
  folder: string,
): Promise<LocalCeph> {
  const lack = whyNoLocalCeph()
  if (lack !== undefined) throw new NotReadyError(lack)
  return await startLocalCeph({ folder: join(folder, 'ceph'), address, prefix, port: MONITOR_PORT })
}

/** Adds the cluster to the network, as a user does. */
export async function addCeph({ nodes }: Formation, { cluster }: LocalCeph): Promise<void> {
  const { monitors, pool, key } = cluster
  const where = ['--monitors', monitors.join(), '--pool', pool]
  await nodes[0]?.type(['ceph', 'add', ...where, '--key-file', '-'], key)
}
