/**
 * Measures how fast a network forms, and what it costs as it grows. It needs root and x86-64.
 * `BENCH_KIND` selects one of the kinds. `BENCH_NODES` (100) sets the size of the kind `services`,
 * which needs about 135 MB of memory and 2 % of a CPU thread for each idle node.
 */
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { interruption } from './lan/kit.ts'
import { measureFormation } from './scale/formation.ts'
import { measureGrowth } from './scale/growth.ts'
import { measureServices } from './scale/services.ts'

const KINDS: Readonly<Record<string, (signal: AbortSignal) => Promise<readonly object[]>>> = {
  formation: measureFormation,
  services: (signal) => measureServices(Number(process.env['BENCH_NODES'] ?? 100), signal),
  VMs: (signal) => measureGrowth('VMs', signal),
  volumes: (signal) => measureGrowth('volumes', signal),
  members: (signal) => measureGrowth('members', signal),
}

export async function bench(): Promise<readonly object[]> {
  const only = process.env['BENCH_KIND']
  const kinds = Object.entries(KINDS).filter(([kind]) => kind === (only ?? kind))
  if (kinds.length === 0) {
    throw new Error(`BENCH_KIND must be one of ${Object.keys(KINDS).join(', ')}`)
  }
  useBundleAsProgram()
  const signal = interruption()
  const figures: object[] = []
  for (const [, measure] of kinds) figures.push(...(await measure(signal)))
  return figures
}
