/** Helpers that set up a simulated pair of machines with a witness. */
import { createWorld } from '@mycelium/simulator'
import { expect } from 'vitest'
import { Garden, type GardenInit } from '../../sim/pair/garden.ts'
import type { Machine } from '../../sim/pair/machine.ts'
import type { SimWitness } from '../../sim/pair/sim-witness.ts'
import { pathOf } from '../../src/witness/record-wire.ts'

export interface Scene {
  readonly garden: Garden
  readonly nas: SimWitness
  readonly third: string
  readonly records: () => number | undefined
  readonly leader: Machine
  readonly follower: Machine
}

export function planted(init: Partial<GardenInit> = {}): Garden {
  return new Garden(createWorld({ seed: 1 }), {
    hasProbes: false,
    hasSpare: false,
    syncMsMax: 5,
    loadMsMax: 100,
    ...init,
  })
}

export async function whole(init?: Partial<GardenInit>): Promise<Scene> {
  const garden = planted(init)
  for (const machine of garden.machines.slice(0, 2)) machine.start()
  const roles = await garden.whole()
  const third = garden.third ?? ''
  const records = (): number | undefined => garden.judge.witnesses.get(pathOf(third, ''))?.number
  return { garden, nas: garden.places[0], third, records, ...roles }
}

export async function expectNoWrite(garden: Garden, machine: Machine): Promise<void> {
  const from = garden.world.clock.now()
  await garden.run(8_000)
  expect(machine.wroteAt).toBeLessThanOrEqual(from)
}
