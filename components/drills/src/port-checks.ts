/** Has the local node test the ports between itself and the other members. */
import type { Paths } from '@mycelium/component'
import { messageOf } from '@mycelium/interface/errors'
import type { DoctorCheck } from './core/doctor.ts'
import { checkPorts } from './core/port-checks.ts'
import { carryOut } from './node-client.ts'

/** Never rejects: a test that cannot run is a warning. */
export async function portChecks(paths: Paths, signal: AbortSignal): Promise<DoctorCheck[]> {
  try {
    return checkPorts((await carryOut('links.check', {}, { paths, signal })).directions)
  } catch (error) {
    return [{ name: 'ports', status: 'warn', detail: `not tested: ${messageOf(error)}` }]
  }
}
