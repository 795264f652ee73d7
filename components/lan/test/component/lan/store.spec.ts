import { hash } from 'node:crypto'
import { createCrypto, createSigner, networkIdOf } from '@mycelium/identity'
import { createMemoryKeyValueStates } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { LAN_KEY } from '../../../src/component/lan/commands.ts'
import { type DatedPlan, StoredPlan } from '../../../src/component/lan/store.ts'
import { type LanPlan, PUBLICATIONS_MAX } from '../../../src/core/plan.ts'

const EMPTY = { publications: [] }
const RANGED = { ...EMPTY, range: { first: 10, last: 20 } }

function createKit() {
  const clock = createVirtualClock({ startUnixMs: 1_000 })
  const group = createMemoryKeyValueStates({ clock })
  onTestFinished(() => group.stop())
  const state = group.states[0]!
  const signer = createSigner(new Uint8Array(32).fill(1))
  const network = networkIdOf(createCrypto(), signer.publicKey)
  const stored = new StoredPlan({ clock, state, signer, network, logger: { log: () => {} } })
  return { clock, state, stored }
}

it('reports each plan with its time, and deletes the record of an empty plan', async () => {
  const { clock, state, stored } = createKit()
  const seen: DatedPlan[] = []
  await using _following = stored.follow((plan) => seen.push(plan))
  await clock.advance(0)
  expect(await stored.change(async () => RANGED, {})).toEqual({ plan: RANGED, at: 1_000 })
  expect(await stored.change(async () => EMPTY, {})).toEqual({ plan: EMPTY, at: 1_001 })
  await clock.advance(0)
  expect(await state.get(LAN_KEY)).toBeUndefined()
  expect(seen).toEqual([
    { plan: RANGED, at: 1_000 },
    { plan: EMPTY, at: 0 },
  ])
})

it('rejects a refused change, and a record without a valid signature', async () => {
  const { state, stored } = createKit()
  const refused = stored.change(async () => ({ problem: 'it is taken', isTaken: true }), {})
  await expect(refused).rejects.toMatchObject({ code: 'ERR_NODE_CONFLICT' })
  const put = { type: 'put', key: LAN_KEY, value: Uint8Array.of(1) } as const
  await state.transact({ compare: [], success: [put] })
  await expect(stored.read({})).rejects.toMatchObject({ code: 'ERR_SPORES_RECORD' })
})

it('stores a plan with names in a form that earlier releases cannot misread', async () => {
  const { state, stored } = createKit()
  const plan = { ...RANGED, routing: { key: 'k', isReserved: true, routes: [] } }
  await stored.change(async () => plan, {})
  expect((await stored.read({})).plan).toEqual(plan)
  expect(Buffer.from((await state.get(LAN_KEY))!.value).toString()).toContain(
    '{"version":3,"plan":',
  )
})

it('stores a plan with DHCP in a form that releases without DHCP cannot misread', async () => {
  const { state, stored } = createKit()
  const leased = { vm: 'a', id: 'a', isLeased: true, isShared: false, ports: [] } as const
  for (const plan of [
    { ...EMPTY, isDhcp: true } as const,
    { ...EMPTY, isDhcp: true, usesOwnAddresses: true } as const,
    { ...RANGED, publications: [leased] },
    RANGED,
  ]) {
    await stored.change(async () => plan, {})
    expect((await stored.read({})).plan).toEqual(plan)
    // Those releases require `publications` at the top level.
    const text = Buffer.from((await state.get(LAN_KEY))!.value).toString()
    expect(text.includes('{"withDhcp":{')).toBe(plan !== RANGED)
  }
})

/** Returns a plan whose VMs have three ports, and names that compress badly. */
function planWith(length: number, nameCount: number): LanPlan {
  const random = (seed: string): string => hash('sha256', seed).slice(0, 32)
  const vms = Array.from({ length }, (_, at) => ({ vm: `project-${at}`, id: random(`${at}`) }))
  const ports = [80, 443, 8_080].map(
    (own) => ({ protocol: 'tcp', own, guest: own, count: 1 }) as const,
  )
  const namesOf = (vm: string) =>
    Array.from({ length: nameCount }, (_, at) => `${random(vm + at)}.example.org`)
  const routes = vms.map((one) => ({ ...one, names: namesOf(one.vm), isPublic: false }))
  return {
    isDhcp: true,
    publications: vms.map((one) => ({ ...one, isLeased: true, isShared: false, ports })),
    routing: { key: 'k', isReserved: false, routes },
  }
}

it.each([
  [64, true],
  [65, false],
  [PUBLICATIONS_MAX, false],
])('stores %i publications; earlier releases read them: %s', async (length, isPlain) => {
  const { state, stored } = createKit()
  const plan = planWith(length, 4)
  await stored.change(async () => plan, {})
  expect((await stored.read({})).plan).toEqual(plan)
  expect(Buffer.from((await state.get(LAN_KEY))!.value).includes('{"version":3,')).toBe(isPlain)
})

it('refuses a plan that does not fit into a record', async () => {
  const changed = createKit().stored.change(async () => planWith(PUBLICATIONS_MAX, 20), {})
  await expect(changed).rejects.toThrow('do not fit into one record')
})
