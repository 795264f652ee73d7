/**
 * Puts known bugs into a copy of the sources, one at a time, and counts the seeds until the
 * simulation finds it: `node --conditions=@mycelium/source find-bug.ts [--seeds N] [WORDS ...]`.
 * Exit code 1: one was not found.
 */
import { AssertionError } from 'node:assert'
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'
import type { Simulation } from '@mycelium/simulator'
import { AUTHORITY_BUGS } from './authority/known-bugs.ts'
import { DISCOVERY_BUGS } from './discovery/known-bugs.ts'
import { GOSSIP_BUGS } from './gossip/known-bugs.ts'
import { KNOWN_BUGS, type KnownBug } from './known-bugs.ts'
import { PAIR_BUGS } from './pair/known-bugs.ts'
import { SEED_BUGS } from './seeds/known-bugs.ts'
import { SERVICE_BUGS } from './services/known-bugs.ts'

const own = join(import.meta.dirname, '..')

function patched(text: string, right: string, wrong: string): string {
  const parts = text.split(right)
  if (parts.length !== 2) throw new Error(`stands ${parts.length - 1} times, not once: ${right}`)
  return parts.join(wrong)
}

export interface Found {
  readonly bug: KnownBug
  /** The first seed that found the bug, or `undefined` if none did. */
  readonly seed: number | undefined
  readonly words: string
}

/** Copies this package into `scratch`, with a patched copy of the package that gets the bug. */
function copyWithBug(scratch: string, { file, right, wrong, also, simulation }: KnownBug): void {
  const [packageName = ''] = file.split('/')
  for (const folder of ['src', 'sim']) {
    cpSync(join(own, folder), join(scratch, folder), { recursive: true })
  }
  writeFileSync(join(scratch, 'package.json'), '{"type":"module"}')
  const scope = join(scratch, 'node_modules/@mycelium')
  mkdirSync(scope, { recursive: true })
  for (const name of ['fast-check', 'zod']) {
    symlinkSync(realpathSync(join(own, 'node_modules', name)), join(scope, '..', name))
  }
  for (const name of readdirSync(join(own, 'node_modules/@mycelium'))) {
    const origin = realpathSync(join(own, 'node_modules/@mycelium', name))
    const copy = join(scratch, 'packages', name)
    symlinkSync(name === packageName ? copy : origin, join(scope, name))
    if (name === packageName) {
      // The copy is outside `node_modules`, where Node does not run TypeScript sources.
      mkdirSync(copy, { recursive: true })
      cpSync(join(origin, 'src'), join(copy, 'src'), { recursive: true })
      if (simulation?.includes('/'))
        cpSync(join(origin, 'sim'), join(copy, 'sim'), { recursive: true })
      cpSync(join(origin, 'package.json'), join(copy, 'package.json'))
      symlinkSync(join(origin, 'node_modules'), join(copy, 'node_modules'))
    }
  }
  const folder = packageName === 'spores' ? scratch : join(scratch, 'packages', packageName)
  for (const change of [{ file, right, wrong }, ...(also ? [{ file, ...also }] : [])]) {
    const target = join(folder, ...change.file.split('/').slice(1))
    writeFileSync(target, patched(readFileSync(target, 'utf8'), change.right, change.wrong))
  }
}

/** Returns the path of a bug's simulation in the copy. */
function pathOf({ simulation = 'primary' }: KnownBug): string {
  const [first, second] = simulation.split('/')
  return second === undefined ? `sim/${first}.sim.ts` : `packages/${first}/sim/${second}.sim.ts`
}

/** Runs seeds until one finds `bug`. */
export async function findBug(
  bug: KnownBug,
  { firstSeed = 1, seeds }: { readonly firstSeed?: number; readonly seeds: number },
): Promise<Found> {
  const scratch = mkdtempSync(join(tmpdir(), 'spores-bug-'))
  try {
    copyWithBug(scratch, bug)
    const url = pathToFileURL(join(scratch, pathOf(bug))).href
    const { simulate } = (await import(url)) as Simulation
    for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
      try {
        await simulate(seed)
      } catch (error) {
        const isFound = error instanceof AssertionError || error instanceof RangeError
        // Any other error means that the patch itself is broken.
        if (!isFound) throw error
        return { bug, seed, words: error.message.split('\n')[0] ?? '' }
      }
    }
    return { bug, seed: undefined, words: '' }
  } finally {
    rmSync(scratch, { recursive: true })
  }
}

if (import.meta.main) {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { seeds: { type: 'string', default: '120' } },
  })
  const lists = [KNOWN_BUGS, PAIR_BUGS, GOSSIP_BUGS, SEED_BUGS, AUTHORITY_BUGS, SERVICE_BUGS]
  for (const bug of [...lists.flat(), ...DISCOVERY_BUGS]) {
    if (positionals.length > 0 && !positionals.some((words) => bug.name.includes(words))) continue
    const { seed, words } = await findBug(bug, { seeds: Number(values.seeds) })
    console.log(`${bug.name}: ${seed === undefined ? 'NOT FOUND' : `seed ${seed}: ${words}`}`)
    if (seed === undefined) process.exitCode = 1
  }
}
