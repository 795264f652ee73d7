import { readdir } from 'node:fs/promises'
import { loadavg, uptime } from 'node:os'
import { join } from 'node:path'
import { measureCapabilities, textOf } from './capabilities.ts'
import type { NodeConditions } from './core/promotion.ts'

export interface MeasureConditionsInit {
  /** A directory on the file system to measure. */
  readonly folder: string
  /**
   * The directory in which the kernel lists power supplies.
   * @default '/sys/class/power_supply'
   */
  readonly powerFolder?: string
}

/**
 * Measures what a promotion depends on. It takes a few ms and writes nothing. The load is the
 * average of the last 5 minutes.
 *
 * Rejects with the file system's error if `folder` does not exist.
 */
export async function measureConditions({
  folder,
  powerFolder = '/sys/class/power_supply',
}: MeasureConditionsInit): Promise<NodeConditions> {
  const { memory, disk, processor } = await measureCapabilities({}, { folder, processorMs: 0 })
  const [, load = 0] = loadavg()
  return {
    memoryBytes: memory.totalBytes,
    freeDiskBytes: disk.availableBytes,
    cores: processor.cores,
    loadPercent: (100 * load) / processor.cores,
    uptimeMs: uptime() * 1_000,
    isOnBattery: await isOnBattery(powerFolder),
  }
}

/** Returns true if a battery is discharging. Those of devices, such as a mouse, do not count. */
async function isOnBattery(folder: string): Promise<boolean> {
  // Many machines have no such directory.
  for (const supply of await readdir(folder).catch(() => [])) {
    const read = async (name: string) => (await textOf(join(folder, supply, name))).trim()
    if ((await read('status')) === 'Discharging' && (await read('scope')) !== 'Device') return true
  }
  return false
}
