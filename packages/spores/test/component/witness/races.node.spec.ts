/** Tests how a node takes part in the race that checks a witness. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { directoriesOf } from '@mycelium/component'
import { shareKey } from '@mycelium/component/records'
import { createTestNetwork } from '@mycelium/component/testing'
import { createMembership } from '@mycelium/identity'
import { createMemoryStore } from '@mycelium/identity/testing'
import type { NodeId } from '@mycelium/interface'
import { createMemoryTransports } from '@mycelium/interface/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import { RACE_MS_MAX, RACES_MAX } from '../../../src/component/witness-records/constants.ts'
import { type Call, RACE_CALLS, type RaceRequest } from '../../../src/component/witness/peer-rpc.ts'
import { Races } from '../../../src/component/witness/races.ts'
import { WITNESS_LOGIN } from '../../../src/component/witness-records/secret.ts'
import { signingNode } from '../../signers.ts'

const OTHER = signingNode(1).id
const OPENED = '{"hasSubfolders":true}'

/** Creates a founder, and a directory for its races. */
async function racer() {
  const membership = await createMembership({ store: createMemoryStore() })
  await membership.createNetwork({ name: 'garden' })
  const { node } = membership
  const clock = createVirtualClock()
  const [transport, other] = createMemoryTransports({ clock }, [node, OTHER]).transports
  const seed = membership.nodePrivateKey().subarray(0, 32)
  const url = mkdtempSync(join(tmpdir(), 'races-'))
  const network = await createTestNetwork(
    {},
    { components: [], settings: { allowedDirectories: [url] } },
  )
  const directories = directoriesOf(await network.nodes[0]!.contextWith([]))
  const deps = {
    clock,
    membership,
    seed,
    directories,
    transport: () => transport!,
    audit: { append() {} },
  }
  const races = new Races(deps)
  RACE_CALLS.serve(deps, (asked) => races.answer(asked))
  onTestFinished(async () => {
    await races[Symbol.asyncDispose]()
    await membership[Symbol.asyncDispose]()
    await network[Symbol.asyncDispose]()
    rmSync(url, { recursive: true })
  })
  const ask = async (race: string, call: object, from: NodeId = node): Promise<string> => {
    const asker = from === node ? deps : { ...deps, transport: () => other! }
    return JSON.stringify(await RACE_CALLS.ask(asker, node, { race, call: call as Call }))
  }
  return { ask, clock, node, races, other, open: { type: 'open', url } }
}

it('runs a witness race test only for authorities, and touches only its files', async () => {
  const { ask, open } = await racer()
  expect(await ask('1', open, OTHER)).toContain('only authorities')
  expect(await ask('1', open)).toBe(OPENED)
  expect(await ask('1', { type: 'remove', path: 'race-1' })).toBe('{}')
  expect(await ask('1', { type: 'remove', path: 'race-1/2' })).toBe('{}')
  expect(await ask('1', { type: 'remove', path: 'race-1/..' })).toContain('error')
  expect(await ask('1', { type: 'remove', path: 'notes.txt' })).toContain('error')
})

it("does not use one witness's credentials at another", async () => {
  const { ask, open, node } = await racer()
  const purpose = WITNESS_LOGIN.purposeOf({ url: `${open.url}/other` })
  const sealed = shareKey(Buffer.from('me\nmade-up'), { purpose, copies: {} }, [node])[node]
  expect(await ask('1', { ...open, sealed })).toContain('for another node or purpose')
})

it('limits concurrent race tests, and times out abandoned ones', async () => {
  const { ask, open, clock } = await racer()
  for (let race = 0; race < RACES_MAX; race++) expect(await ask(`${race}`, open)).toBe(OPENED)
  expect(await ask('more', open)).toContain('other witnesses are being tested')
  clock.advanceSync(RACE_MS_MAX)
  expect(await ask('0', { type: 'serves' })).toContain('took too long')
  expect(await ask('more', open)).toBe(OPENED)
})

it('runs a race test with an older version, which refuses subdirectory paths', async () => {
  const { races, other, ask, open } = await racer()
  other?.handle(async (_, bytes) => {
    const { race, call } = JSON.parse(Buffer.from(bytes).toString()) as RaceRequest
    if ('path' in call && call.path.includes('/')) return Buffer.from('{"error":"no such name"}')
    const answer = Buffer.from(await ask(race, call))
    return call.type === 'open' ? Buffer.from('{}') : answer
  })
  expect(await races.run({ url: open.url }, [OTHER], {})).toMatchObject({ namesCount: 50 })
})
