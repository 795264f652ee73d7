import { runSeeds } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import * as decoders from '../sim/decoders.sim.ts'
import * as api from '../src/index.ts'

it('20,000 corrupted inputs are rejected unless they are canonical encodings', async () => {
  const { coverage } = await runSeeds(decoders, { packageName: 'consensus', seeds: 200 })
  const exported = Object.keys(api).filter((name) => name.startsWith('decode'))
  for (const name of [...exported, 'decodeMessage', 'decodeResultMessage', 'decodeNote']) {
    expect(coverage[`${name}: read`] ?? 0, name).toBeGreaterThan(20)
    expect(coverage[`${name}: refused`] ?? 0, name).toBeGreaterThan(20)
  }
}, 180_000)
