import type { NodeId } from '@mycelium/interface'
import { createMemoryPlace } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it } from 'vitest'
import { signEntry } from '../../src/discovery/entry-wire.ts'
import { KeyFiles } from '../../src/discovery/key-files.ts'
import { SeedFiles } from '../../src/discovery/seed-files.ts'
import { SeedLoop } from '../../src/discovery/seed-loop.ts'
import { networkOf, type SigningNode, signingNode } from '../signers.ts'

const network = networkOf(200)
const [ann, bob, absent, stranger] = [
  signingNode(1),
  signingNode(2),
  signingNode(3),
  signingNode(4),
]
const DAY_MS = 86_400_000

function createWitness() {
  const files = new Map<string, Uint8Array>()
  const place = createMemoryPlace({ files })
  const clock = createVirtualClock()
  /** Returns a node's key files. An accepted key also makes Ann known as an authority. */
  const keysOf = (
    { signer }: SigningNode,
    rotation: string,
    { aheadMs = 0, knowsAnn = true } = {},
  ) => {
    const recovery = {
      rotation: () => rotation,
      sealKeys: () => Buffer.from(rotation),
      acceptKeys: (sealed: Uint8Array) => {
        rotation = Buffer.from(sealed).toString()
        return Promise.resolve((knowsAnn = true))
      },
    }
    const deps = {
      ...{ place, signer, recovery },
      clock: { now: () => 0, schedule: () => () => {}, unixMs: () => 10 * DAY_MS + aheadMs },
      recipients: () => [absent.id, bob.id],
      isAuthority: (node: NodeId) => node === bob.id || (node === ann.id && knowsAnn),
    }
    return new KeyFiles(deps, { network })
  }
  const loopOf = ({ signer }: SigningNode, keys: KeyFiles): SeedLoop => {
    const content = { epoch: 0, nodeType: 'full', cores: 1, memoryBytes: 1 }
    const own = signEntry(signer, network, 1, { ...content, addresses: [], services: [] })
    const gossip = { own, entries: [], stateOf: () => 'away', merge: () => true }
    const seeds = new SeedFiles({ place, clock, signer }, { network })
    return new SeedLoop({ clock, gossip, keys, files: seeds, missing: () => [absent.id] })
  }
  const fileOfAbsent = (): unknown =>
    JSON.parse(Buffer.from(files.get(`${network}/keys/${absent.id}`) ?? []).toString())
  return { clock, keysOf, loopOf, fileOfAbsent }
}

it('replaces a file that no authority wrote, also one that appears later', async () => {
  const { clock, keysOf, loopOf, fileOfAbsent } = createWitness()
  await using _ = loopOf(ann, keysOf(ann, '2'))
  for (let turn = 0; turn < 2; turn++) {
    await keysOf(stranger, 'z').publish()
    expect(fileOfAbsent()).toMatchObject({ rotation: 'z' })
    await clock.advance(60_000)
    expect(fileOfAbsent()).toMatchObject({ rotation: '2' })
  }
})

it('a node whose clock is behind keeps a newer file, and takes its own', async () => {
  const { keysOf, fileOfAbsent } = createWitness()
  await keysOf(ann, '2').publish()
  const late = keysOf(bob, '1', { aheadMs: -2 * DAY_MS })
  await late.publish()
  expect(fileOfAbsent()).toMatchObject({ rotation: '2' })
  expect(await late.fetch()).toBe(true)
})

it('an authority that was off keeps the file of one that was added meanwhile', async () => {
  const { clock, keysOf, loopOf, fileOfAbsent } = createWitness()
  await keysOf(ann, '2').publish()
  await using _ = loopOf(bob, keysOf(bob, '1', { knowsAnn: false }))
  await clock.advance(8_000)
  expect(fileOfAbsent()).toMatchObject({ node: ann.id, rotation: '2' })
})
