/** The program of `npm run storage-faults`, which runs all trials or the selected ones. */
import { once } from 'node:events'
import { parseArgs } from 'node:util'
import { argumentFault, EXIT_MACHINE_LACKS } from '@mycelium/test-support/system'
import { type RigInit, startRig, whyNoRig, WORKLOADS } from '../container.ts'
import { FAULTS } from '../faults.ts'

const POWER_CUTS = 'power-cuts'
const TRIALS = [...Object.keys(FAULTS), POWER_CUTS]
const PATHS = ['native', 'typescript'] as const
const USAGE = `usage: npm run storage-faults -- [OPTION]... [TRIAL]...

  --under NAME    ${WORKLOADS.join(', ')} (default: all at once)
  --path NAME     ${PATHS.join(', ')} (default: both side by side)
  --ignore-flush  copies do that, in TypeScript: power-cuts and all-rebooted must fail

Trials (default: all); the beginning of a name stands for all that begin so:
${TRIALS.join('\n')}`

function choose<Name extends string>(
  known: readonly Name[],
  wanted: readonly string[] = [],
): readonly Name[] {
  if (wanted.length === 0) return known
  return wanted.flatMap((start) => {
    const found = known.filter((name) => name.startsWith(start))
    if (found.length === 0) throw new RangeError(`there is no ${start}`)
    return found
  })
}

function leave(code: number, why: string): never {
  console[code === 0 ? 'log' : 'error'](why)
  process.exit(code)
}

function readArguments(): RigInit[] {
  try {
    const { values, positionals } = parseArgs({
      allowPositionals: true,
      options: {
        path: { type: 'string', multiple: true },
        under: { type: 'string', multiple: true },
        'ignore-flush': { type: 'boolean', default: false },
        help: { type: 'boolean' },
      },
    })
    if (values.help) leave(0, USAGE)
    const trials = choose(TRIALS, positionals)
    const paths = choose(PATHS, values['ignore-flush'] ? ['typescript'] : values.path)
    return paths.map((dataPath) => ({
      dataPath,
      faults: trials.filter((name) => name !== POWER_CUTS),
      workloads: choose(WORKLOADS, values.under),
      cutsMax: trials.includes(POWER_CUTS) ? Number.MAX_SAFE_INTEGER : 0,
      ignoresFlush: values['ignore-flush'],
    }))
  } catch (error) {
    return leave(2, argumentFault(error))
  }
}

const runs = readArguments()
const why = whyNoRig()
if (why !== undefined) leave(EXIT_MACHINE_LACKS, why)
// Each rig has its own namespaces and disks, and spends much of its time waiting for timeouts.
const rigs = runs.map(startRig)
for (const rig of rigs) rig.stdout.pipe(process.stdout)
await Promise.all(rigs.map((rig) => once(rig, 'close')))
if (rigs.some(({ exitCode }) => exitCode !== 0)) process.exitCode = 1
