/** Loads the simulation once for each mistake, with that in it, and prints what it finds. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { MISTAKES } from './mistakes.ts'

const SEEDS_MAX = 200

registerHooks({
  resolve(specifier, context, next) {
    const resolved = next(specifier, context)
    const { search } = new URL(context.parentURL ?? import.meta.url)
    return resolved.url.includes('/results/')
      ? { ...resolved, url: resolved.url + search }
      : resolved
  },
  load(url, context, next) {
    const { pathname, search } = new URL(url)
    const mistake = MISTAKES[Number.parseInt(search.slice(1))]
    if (!mistake || !pathname.endsWith(`/core/results/${mistake.file}.ts`))
      return next(url, context)
    const parts = readFileSync(new URL(url), 'utf8').split(mistake.right)
    assert.equal(parts.length, 2, `${mistake.name}: its place is not there once`)
    return { ...next(url, context), source: parts.join(mistake.wrong) }
  },
})

for (const [index, { name }] of MISTAKES.entries()) {
  const { simulate } = (await import(`../results.sim.ts?${index}`)) as {
    simulate(seed: number): void
  }
  let found = 'not found'
  try {
    for (let seed = 1; seed <= SEEDS_MAX; seed++) simulate(seed)
  } catch (error) {
    found = (error as Error).message.replace(/\n.*/s, '')
  }
  process.stdout.write(`${name}: ${found}\n`)
}
