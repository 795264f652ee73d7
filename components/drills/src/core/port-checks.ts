/** Turns the tests of the ports between members into checks of `mycelium doctor`. */
import { formatPorts } from '@mycelium/component/core'
import type { DoctorCheck } from './doctor.ts'

/** The connections from one member to the ports of another. */
interface Direction {
  readonly from: string
  readonly to: string
  readonly tests: readonly PortTest[]
  /** Why nothing was tested. */
  readonly failure?: string | undefined
}

interface PortTest {
  /** The setting that names the port, and all ports of that setting. */
  readonly setting: string
  readonly first: number
  readonly last: number
  readonly host: string
  readonly port: number
  /** The system's error code, if the connection failed. */
  readonly error?: string | undefined
}

const name = 'ports'

/** Returns a warning for each direction with a problem, or else one check. None without members. */
export function checkPorts(directions: readonly Direction[]): DoctorCheck[] {
  const warnings = directions.flatMap(warningsOf)
  const count = directions.flatMap(({ tests }) => tests).length
  if (warnings.length > 0 || count === 0) return warnings
  const tested = directions.filter(({ tests }) => tests.length > 0)
  const nodes = new Set(tested.flatMap(({ from, to }) => [from, to])).size
  return [{ name, status: 'ok', detail: `${count} new connections among ${nodes} nodes succeeded` }]
}

function warningsOf({ from, to, tests, failure }: Direction): DoctorCheck[] {
  if (failure !== undefined)
    return [{ name, status: 'warn', detail: `not tested from ${from} to ${to}: ${failure}` }]
  const failed = tests.filter(({ error }) => error !== undefined)
  if (failed.length === 0) return []
  const each = failed.map(({ port, setting, error }) => `${port} (${setting}, ${error})`)
  const closed = new Set(failed.map((one) => formatPorts({ ...one, protocol: 'tcp' })))
  return [
    {
      name,
      status: 'warn',
      detail: `${from} cannot connect to ${to} at ${failed[0]?.host}, port ${each.join(', ')}`,
      fix: `open ${[...closed].join(', ')} in the firewall of ${to}`,
    },
  ]
}
