/** Runs the named simulation once with each known bug injected, and prints what it finds. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { registerHooks, stripTypeScriptTypes } from 'node:module'
import type { Simulation } from '@mycelium/simulator'
import { MISTAKES as DECISIONS } from '../../sim/decisions/mistakes.ts'
import { MISTAKES as RESULTS } from '../../sim/results/mistakes.ts'

const SEEDS_MAX = 400
const simulation = process.argv[2]
const [mistakes, folder] = simulation === 'results' ? [RESULTS, 'core/results'] : [DECISIONS, 'src']
const stripped = new Map<string, string>()

registerHooks({
  resolve(specifier, context, next) {
    const search = specifier.startsWith('.') ? new URL(context.parentURL!).search : ''
    return next(specifier + search, context)
  },
  load(url, context, next) {
    const { pathname, search } = new URL(url)
    const mistake = mistakes[Number.parseInt(search.slice(1))]
    if (mistake === undefined) return next(url, context)
    let source = stripped.get(pathname) ?? stripTypeScriptTypes(readFileSync(new URL(url), 'utf8'))
    stripped.set(pathname, source)
    if (pathname.endsWith(`/${folder}/${mistake.file}.ts`)) {
      const parts = source.split(mistake.right)
      assert.equal(parts.length, 2, `${mistake.name}: its place is not there once`)
      source = parts.join(mistake.wrong)
    }
    return { format: 'module', source, shortCircuit: true }
  },
})

for (const [index, { name, firstSeed = 1 }] of mistakes.entries()) {
  const { simulate } = (await import(`../../sim/${simulation}.sim.ts?${index}`)) as Simulation
  let found = 'not found'
  let seed = firstSeed
  try {
    for (; seed < firstSeed + SEEDS_MAX; seed++) await simulate(seed)
  } catch (error) {
    found = `${(error as Error).message.replace(/\n.*/s, '')} (seed ${seed})`
  }
  process.stdout.write(`${name}: ${found}\n`)
}
