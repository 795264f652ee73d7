import { createSeededRandom } from '@mycelium/simulator'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import {
  EPOCHS_PER_GENERATION,
  GENERATION_MAX,
  REVISIONS_PER_GENERATION,
} from '../../src/constants.ts'
import {
  areRivals,
  generationOf,
  newGeneration,
  newGroupName,
  supersedes,
} from '../../src/group/group.ts'

const ID = '0123456789abcdef'

const generation = fc.oneof(fc.nat(12), fc.integer({ min: 0, max: GENERATION_MAX }))
const id = fc.constantFrom('0000000000000000', ID, 'ffffffffffffffff')
const group = fc.tuple(generation, id).map(([number, hex]) => `${number}.${hex}`)
const noGroup = fc.constantFrom(
  '',
  'unfinished',
  ID,
  `.${ID}`,
  `0.${ID}0`,
  `0.${ID.slice(1)}`,
  `0.${ID.toUpperCase()}`,
  `00.${ID}`,
  `07.${ID}`,
  `-1.${ID}`,
  `1e3.${ID}`,
  `1.5.${ID}`,
  ` 1.${ID}`,
  `1.${ID}\n`,
  `1.${ID}.tmp`,
  `${GENERATION_MAX + 1}.${ID}`,
  `9999999999.${ID}`,
  `10000000000.${ID}`,
)

describe('the generation of a restore', () => {
  it('usually differs between restores at the same time', () => {
    const random = createSeededRandom(3)
    const drawn = Array.from({ length: 50 }, () => newGeneration(random, 1_800_000_000_000))
    expect(new Set(drawn).size).toBeGreaterThan(30)
  })

  it('grows with time, and never exceeds the maximum', async () => {
    const random = createSeededRandom(4)
    const lastMs = GENERATION_MAX * 1_000
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: lastMs - 256_000 }), (nowMs) => {
        const one = newGeneration(random, nowMs)
        expect(newGeneration(random, nowMs + 256_000)).toBeGreaterThan(one)
      }),
    )
    for (const nowMs of [lastMs, lastMs + 999, 2 * lastMs]) {
      expect(newGeneration(random, nowMs)).toBeLessThanOrEqual(GENERATION_MAX)
    }
    expect(GENERATION_MAX * REVISIONS_PER_GENERATION).toBeLessThan(Number.MAX_SAFE_INTEGER)
    expect(BigInt(GENERATION_MAX) * EPOCHS_PER_GENERATION).toBeLessThan(2n ** 64n)
  })
})

describe('the name of a group', () => {
  it('begins with its generation, and is unique', () => {
    const random = createSeededRandom(1)
    const names = Array.from({ length: 50 }, () => newGroupName(random, 7))
    for (const name of names) expect(name).toMatch(/^7\.[0-9a-f]{16}$/)
    expect(new Set(names).size).toBe(names.length)
  })

  it('yields its generation, up to the maximum', async () => {
    await fc.assert(
      fc.property(generation, (number) => {
        expect(generationOf(newGroupName(createSeededRandom(2), number))).toBe(number)
      }),
    )
    expect(generationOf(`${GENERATION_MAX}.${ID}`)).toBe(GENERATION_MAX)
  })

  it('yields no generation if it is malformed', async () => {
    await fc.assert(
      fc.property(fc.oneof(noGroup, fc.string()), (name) => {
        expect(generationOf(name)).toBeUndefined()
      }),
    )
  })
})

describe('the group that supersedes another', () => {
  it('is the one with the numerically higher generation', async () => {
    await fc.assert(
      fc.property(generation, generation, id, id, (one, other, oneId, otherId) => {
        fc.pre(one !== other)
        expect(supersedes(`${one}.${oneId}`, `${other}.${otherId}`)).toBe(one > other)
      }),
    )
    expect(supersedes(`10.${ID}`, `9.${ID}`)).toBe(true)
  })

  it('does not exist within a generation, where different groups are rivals', async () => {
    await fc.assert(
      fc.property(group, group, (one, other) => {
        const relations = [supersedes(one, other), supersedes(other, one), areRivals(one, other)]
        expect(relations.filter(Boolean)).toHaveLength(one === other ? 0 : 1)
      }),
    )
  })

  it('never has an invalid name, and any valid group supersedes an invalid one', async () => {
    await fc.assert(
      fc.property(noGroup, group, (none, one) => {
        expect(supersedes(none, one)).toBe(false)
        expect(supersedes(none, none)).toBe(false)
        expect(supersedes(one, none)).toBe(true)
      }),
    )
  })
})
