/** Runs the simulation once with each known bug injected, and prints what it finds. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { registerHooks, stripTypeScriptTypes } from 'node:module'
import type { Simulation } from '@mycelium/simulator'
import { MISTAKES } from '../../sim/mistakes.ts'

const SEEDS = 200
const stripped = new Map<string, string>()

registerHooks({
  resolve: (specifier, context, next) => {
    const search = specifier.startsWith('.') ? new URL(context.parentURL!).search : ''
    return next(specifier + search, context)
  },
  load: (text, context, next) => {
    const url = new URL(text)
    if (url.search === '') return next(text, context)
    const { name, file, right, wrong } = MISTAKES[Number(url.search.slice(1))]!
    let source = stripped.get(url.pathname) ?? stripTypeScriptTypes(readFileSync(url, 'utf8'))
    stripped.set(url.pathname, source)
    if (url.pathname.endsWith(`/core/${file}.ts`)) {
      assert.equal(source.split(right).length, 2, `${name}: its place is not in ${file}.ts once`)
      source = source.replace(right, wrong)
    }
    return { format: 'module', source, shortCircuit: true }
  },
})

for (const [index, { name, firstSeed }] of MISTAKES.entries()) {
  const simulation = (await import(`../../sim/storage.sim.ts?${index}`)) as Simulation
  for (let seed = firstSeed; seed < firstSeed + SEEDS; seed++) {
    try {
      await simulation.simulate(seed)
    } catch (error) {
      console.log(`${name} => ${(error as Error).message} (seed ${seed})`)
      break
    }
  }
}
