/**
 * Runs the built product under KVM on stock Debian systems, in a nested machine, and prints TAP.
 *
 *     sudo npm run test:kvm -- [--system NAME]... [--part NAME]...
 *
 * Without options it runs every system with its own parts; systems.ts lists both.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { argumentFault } from '../../test-support/system.ts'
import { describeScanCosts } from './inside/tracking.ts'
import { boot, fetchEmulator, installDebian, RUNS } from './nested-machine.ts'
import { assemblePageToucher, makePayload } from './payload.ts'
import { endResults, forwardResults, inDirectory } from './run.ts'
import { type Part, PARTS, type Plan, SYSTEMS, type SystemName } from './systems.ts'

const NAMES = Object.keys(SYSTEMS) as SystemName[]
const USAGE = `usage: npm run test:kvm -- [--system NAME]... [--part NAME]...
systems: ${NAMES.join(', ')}
parts: ${PARTS.join(', ')}`
/** The bound on one part, only so that a hang ends. */
const PART_TIMEOUT_MS = 60 * 60_000

function readArguments(): { systems: readonly SystemName[]; named: readonly Part[] } {
  const pick = <Name extends string>(all: readonly Name[], given: readonly string[] = all) => {
    const unknown = given.find((name) => !all.includes(name as Name))
    if (unknown !== undefined) throw new Error(`${unknown} is none of ${all.join(', ')}`)
    return all.filter((name) => given.includes(name))
  }
  try {
    const list = { type: 'string', multiple: true } as const
    const { values } = parseArgs({
      options: { system: list, part: list, help: { type: 'boolean' } },
    })
    if (!values.help)
      return { systems: pick(NAMES, values.system), named: pick(PARTS, values.part ?? []) }
    console.log(USAGE)
    process.exit(0)
  } catch (error) {
    console.error(`test:kvm: ${argumentFault(error)}`)
    process.exit(2)
  }
}

async function runPlan(plan: Plan, directory: string): Promise<void> {
  const emulator = await fetchEmulator()
  const debian = await installDebian(SYSTEMS[plan.system].suite)
  const payload = await makePayload(plan, directory)
  const consoleLog = join(RUNS, `${plan.system}.console`)
  const timeoutMs = plan.parts.length * PART_TIMEOUT_MS
  const hasSecondCpu = plan.parts.includes('vendors')
  const init = { emulator, debian, payload, directory, consoleLog, timeoutMs, hasSecondCpu }
  await forwardResults(boot(init), plan.system, consoleLog)
}

const { systems, named } = readArguments()
const partsOf = (system: SystemName): readonly Part[] =>
  named.length > 0 ? named : SYSTEMS[system].parts
if (process.getuid?.() !== 0 || process.arch !== 'x64') {
  console.log(
    'ok 1 - the product under KVM # SKIP needs root on x86-64: sudo npm run test:kvm\n1..1',
  )
} else {
  for (const system of systems) {
    // The part `vendors` needs a machine of its own.
    const groups = [false, true]
      .map((isOwn) => partsOf(system).filter((part) => (part === 'vendors') === isOwn))
      .filter((group) => group.length > 0)
    for (const group of groups) {
      await inDirectory((directory) => runPlan({ system, parts: group }, directory))
    }
  }
  if (systems.flatMap(partsOf).includes('scans')) {
    await inDirectory(async (directory) => {
      console.log('# on this host, with an emulated guest, in real time:')
      const lines = await describeScanCosts('tcg', assemblePageToucher(directory))
      for (const line of lines) console.log(`# ${line}`)
    })
  }
  endResults()
}
