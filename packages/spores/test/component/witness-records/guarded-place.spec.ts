import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { NodeContext } from '@mycelium/component'
import { createTestNetwork } from '@mycelium/component/testing'
import { openPlace } from '@mycelium/places'
import { expect, it, onTestFinished } from 'vitest'
import { guardPlace } from '../../../src/component/witness-records/guarded-place.ts'
import { type Call, RACE_CALLS } from '../../../src/component/witness/peer-rpc.ts'
import { Races } from '../../../src/component/witness/races.ts'

const BYTE = Uint8Array.of(1)

function racesOf(context: NodeContext): Races {
  const races = new Races(context)
  RACE_CALLS.serve(context, (asked) => races.answer(asked))
  onTestFinished(() => races[Symbol.asyncDispose]())
  return races
}

/** Starts two full nodes, and creates a directory that neither allows. */
async function start() {
  const url = mkdtempSync(join(tmpdir(), 'witness-'))
  onTestFinished(() => rmSync(url, { recursive: true }))
  const network = await createTestNetwork({}, { components: [], nodes: ['full', 'full'] })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const one = await network.nodes[0]!.contextWith([])
  const two = await network.nodes[1]!.contextWith([])
  return { url, one, two, ids: network.nodes.map(({ id }) => id) }
}

it('neither reads nor writes a directory that only a record names', async () => {
  const { url, two } = await start()
  await using place = guardPlace(two, openPlace(url))
  await expect(place.write('file', BYTE)).rejects.toThrow('allowedDirectories')
  await expect(place.create('third-a/1', BYTE)).rejects.toThrow('allowedDirectories')
  await expect(place.read('file')).rejects.toThrow('allowedDirectories')
  expect(readdirSync(url)).toEqual([])
})

it('does not race in a directory that only a peer names', async () => {
  const { url, one, two } = await start()
  racesOf(two)
  const ask = async (call: Call): Promise<string> =>
    JSON.stringify(await RACE_CALLS.ask(one, two.membership.node, { race: '1', call }))
  await ask({ type: 'open', url })
  expect(await ask({ type: 'create', path: 'race-1', data: '' })).toContain('allowedDirectories')
  expect(readdirSync(url)).toEqual([])
})

it('leaves a marker by which other nodes accept it, unless the test fails', async () => {
  const { url, one, two, ids } = await start()
  const races = racesOf(one)
  await expect(races.run({ url }, ids, {})).rejects.toThrow('did not join')
  expect(readdirSync(url)).toEqual([])
  racesOf(two)
  await races.run({ url }, ids, {})
  expect(readdirSync(url)).toEqual([`witness-${one.membership.status().network?.id}`])
}, 60_000)

it.each(['a seed file', 'a first record'])('accepts an older witness by %s', async (what) => {
  const { url, one, two } = await start()
  const { node, network } = one.membership.status()
  await using earlier = openPlace(url)
  if (what === 'a seed file') await earlier.write(`${network?.id}/nodes/${node}.json`, BYTE)
  else await earlier.create('third-a/1', BYTE)
  await using place = guardPlace(two, openPlace(url))
  expect(await place.create('third-a/2', BYTE)).toBe(true)
})
