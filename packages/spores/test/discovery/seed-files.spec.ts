import { createMemoryPlace } from '@mycelium/interface/testing'
import { expect, it } from 'vitest'
import type { Entry } from '../../src/core/discovery/entry.ts'
import { signEntry } from '../../src/discovery/entry-wire.ts'
import { SeedFiles } from '../../src/discovery/seed-files.ts'
import { SeedReader } from '../../src/discovery/seed-reader.ts'
import { readServiceSeed } from '../../src/discovery/service-seed.ts'
import { networkOf, signingNode } from '../signers.ts'

const network = networkOf(200)

function entryOf(number: number, { service = 'cache', version = 1, endpoint = 'tcp://a' }): Entry {
  return signEntry(signingNode(number).signer, network, version, {
    ...{ epoch: 0, nodeType: 'light', cores: 1, memoryBytes: 1 },
    addresses: [`/ip4/192.0.2.${number}/tcp/1`],
    services: [{ service, name: 'one', endpoints: [endpoint], health: 'passing' }],
  })
}

function createWitness() {
  const files = new Map<string, Uint8Array>()
  const place = createMemoryPlace({ files })
  const publish = (number: number, own: Entry, others: readonly Entry[] = []): Promise<void> =>
    new SeedFiles({ place, signer: signingNode(number).signer }, { network }).publish({
      own,
      others,
    })
  const find = async ({ node }: Entry): Promise<readonly Entry[]> => {
    const url = `https://example.org/garden/${network}/services/cache/${node}.json`
    return (await readServiceSeed({ openPlace: () => createMemoryPlace({ files }) }, url)).entries
  }
  return { files, place, publish, find }
}

it('one URL leads to all instances, also if no file has room for them all', async () => {
  const { files, publish, find } = createWitness()
  const all = Array.from({ length: 60 }, (_, index) =>
    entryOf(index, { endpoint: 'x'.repeat(600) }),
  )
  const [first, ...others] = all as [Entry, ...Entry[]]
  await publish(0, first, others)
  expect((await find(first)).length).toBeLessThan(all.length)
  for (const [index, own] of all.entries()) await publish(index, own, all)
  expect(Math.max(...[...files.values()].map(({ length }) => length))).toBeLessThanOrEqual(65_536)
  expect(await find(first)).toHaveLength(all.length)
})

it('finds neither a stranger nor a node that restarted without the service', async () => {
  const { publish, find } = createWitness()
  const [ann, bob, stranger] = [1, 2, 3].map((one) => entryOf(one, {})) as [Entry, Entry, Entry]
  await publish(1, ann, [bob])
  await publish(2, bob, [ann])
  await publish(3, stranger, [ann, bob])
  await publish(1, entryOf(1, { service: 'other', version: 2 }), [bob])
  expect((await find(ann)).map(({ node }) => node)).toEqual([bob.node])
})

it('drops a file in which any byte is changed', async () => {
  const { files, place, publish } = createWitness()
  const ann = entryOf(1, {})
  await publish(1, ann)
  const path = `${network}/nodes/${ann.node}.json`
  const genuine = files.get(path) as Uint8Array
  const reader = new SeedReader({ place }, { network })
  for (let index = 0; index < genuine.length; index += 3) {
    files.set(path, genuine.with(index, (genuine[index] ?? 0) ^ 4))
    expect(await reader.read([ann.node])).toMatchObject({ entries: [], dropped: [{}] })
  }
})

it('reads a file that was copied as text, and says what is wrong with a changed one', async () => {
  const { files, publish, find } = createWitness()
  const ann = entryOf(1, {})
  await publish(1, ann)
  const edit = (change: (text: string) => string): void => {
    for (const [path, bytes] of files)
      files.set(path, Buffer.from(change(Buffer.from(bytes).toString())))
  }
  edit((text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`)
  expect(await find(ann)).toHaveLength(1)
  edit((text) => text.replace('tcp://a', 'tcp://b'))
  await expect(find(ann)).rejects.toThrow(
    /^the record at \S+ is not valid: its signature is wrong$/,
  )
})

it('reports a wrong URL, a missing file and an unreachable witness', async () => {
  const { place, find } = createWitness()
  const ann = entryOf(1, {})
  const wrong = readServiceSeed({ openPlace: () => place }, 'https://example.org/garden')
  await expect(wrong).rejects.toThrow(RangeError)
  await expect(find(ann)).rejects.toThrow('there is no such file')
  await place[Symbol.asyncDispose]()
  const reading = new SeedReader({ place }, { network }).read([ann.node])
  await expect(reading).rejects.toMatchObject({ code: 'ERR_PLACE_CLOSED' })
})
