import { type NodeOptions, pathsOf } from '@mycelium/component/cli'
import type { HardwareReport } from '../core/hardware-report.ts'
import { carryOut } from '../node-client.ts'

/** The most reboots that a report has. */
const REBOOTS_MAX = 10

/** Reads the phases of the last reboots after a failure from the network's history. */
export async function readReboots(
  options: NodeOptions,
  signal: AbortSignal,
): Promise<HardwareReport['reboots']> {
  const wanted = { type: 'vm.recovered', limit: REBOOTS_MAX }
  const { events } = await carryOut('events.list', wanted, { paths: pathsOf(options), signal })
  return events.flatMap(({ stepsMs }) => (stepsMs ? [stepsMs] : []))
}
