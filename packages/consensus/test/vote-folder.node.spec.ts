import { mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSeededRandom } from '@mycelium/simulator'
import { beforeEach, expect, test } from 'vitest'
import {
  createConsensus,
  createSeat,
  foundLog,
  openVoteFolder,
  type VoteFolder,
} from '../src/index.ts'
import { change, code, Group } from './group-kit.ts'

let folder: string
const path = (name: string): string => join(folder, name)
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'votes-'))
  return () => rm(folder, { recursive: true })
})

async function withFolder<Value>(use: (votes: VoteFolder) => Promise<Value>): Promise<Value> {
  const votes = await openVoteFolder({ folder })
  return await use(votes).finally(() => votes[Symbol.asyncDispose]())
}

const append = (votes: VoteFolder, ...texts: string[]): Promise<void> =>
  votes.append(texts.map((text) => ({ height: Number(text[0]), data: Buffer.from(text) })))
const content = (): Promise<string> =>
  withFolder(async (votes) =>
    (await Promise.all([0, 1, 2, 3].map((at) => votes.read(at)))).join(' '),
  )
const fill = (): Promise<Uint8Array> =>
  withFolder(async (votes) => {
    await append(votes, '0a', '1a')
    await votes.writeSnapshot(Uint8Array.of(7))
    await append(votes, '1b')
    await append(votes, '1c', '2a')
    return votes.signer.publicKey
  })
const WHOLE = '0a 1a,1b,1c 2a '
const LAST_FRAME_BYTES = 36

async function flip(name: string, at: number): Promise<void> {
  const bytes = await readFile(path(name))
  bytes[(at + bytes.length) % bytes.length]! ^= 2
  await writeFile(path(name), bytes)
}

test('persists key, records and snapshot, locked and private to the user', async () => {
  const key = await fill()
  expect(await content()).toBe(WHOLE)
  const closed = await withFolder(async (votes) => {
    expect([votes.signer.publicKey, await votes.readSnapshot()]).toEqual([key, Buffer.of(7)])
    await expect(openVoteFolder({ folder })).rejects.toThrow(/in use/)
    return votes
  })
  await expect(append(closed, '3a')).rejects.toMatchObject({
    ...code('CLOSED'),
    message: `the vote store ${path('journal')} is closed`,
  })
  for (const name of await readdir(folder)) expect((await stat(path(name))).mode & 0o77).toBe(0)
})

test('a last write torn at any byte is discarded entirely', async () => {
  await fill()
  const whole = await readFile(path('journal'))
  for (let back = 1; back <= LAST_FRAME_BYTES; back++) {
    await writeFile(path('journal'), whole.subarray(0, -back))
    expect(await content()).toBe('0a 1a,1b  ')
    await writeFile(path('journal'), whole)
    await flip('journal', -back)
    expect(await content()).toBe('0a 1a,1b  ')
  }
  await withFolder((votes) => append(votes, '2b'))
  expect(await content()).toBe('0a 1a,1b 2b ')
})

test('corruption before the last write, a newer version and truncation are rejected', async () => {
  await fill()
  const { size } = await stat(path('journal'))
  for (let at = 0; at < size - LAST_FRAME_BYTES; at++) {
    await flip('journal', at)
    await expect(content()).rejects.toThrow(at >> 2 === 2 ? /update this program/ : /is damaged/)
    await flip('journal', at)
  }
  await flip('index', 9)
  await expect(content()).rejects.toMatchObject(code('FOLDER'))
  await truncate(path('journal'), 60)
  await expect(content()).rejects.toThrow(/shorter/)
})

test('random corruption of any file is rejected or loses at most the last write', async () => {
  await fill()
  const random = createSeededRandom(1)
  const names = ['journal', 'index', 'snapshot']
  const wholes = await Promise.all(names.map((name) => readFile(path(name))))
  for (let round = 0; round < 90; round++) {
    for (const [at, name] of names.entries()) {
      const bytes = Buffer.from(wholes[at]!)
      const from = random.below(bytes.length)
      const length = Math.min(1 + random.below(12), bytes.length - from)
      const noise = round % 2 === 0 ? random.bytes(length) : new Uint8Array(length)
      if (at === round % names.length) bytes.set(noise, from)
      await writeFile(path(name), bytes, { mode: 0o600 })
    }
    const outcome = await content().catch((error: { code: string }) => error.code)
    expect([WHOLE, '0a 1a,1b  ', code('FOLDER').code], `round ${round}`).toContain(outcome)
  }
})

test.each([
  ['snapshot', () => flip('snapshot', 40)],
  ['index', () => rm(path('index'))],
])('recovers without its %s', async (_, harm) => {
  await fill()
  await harm()
  expect(await content()).toBe(WHOLE)
})

test('the vote key is replaced when the journal is lost', async () => {
  const key = await fill()
  await rm(path('journal'))
  await withFolder(async (votes) => {
    expect(votes.signer.publicKey).not.toEqual(key)
    expect([await votes.readSnapshot(), await votes.read(0)]).toEqual([undefined, []])
  })
})

test('a member restarts without reading the journal before its snapshot', async () => {
  const { signer, transport, approve } = new Group(1).machines[0]!
  const live = (count: number): Promise<bigint> =>
    withFolder(async (votes) => {
      const founders = [createSeat({ signer, votes })]
      const genesis = foundLog({ name: 'test', founders, foundedAt: 1 })
      const member = createConsensus({ signer, transport, approve, votes }, { genesis })
      await member.start()
      for (let at = 0; at < count; at++)
        await member.decide({ key: 'k', data: new Uint8Array(65_000) })
      await expect(member.decide(change('k'), { after: 0n })).rejects.toMatchObject(
        code('SUPERSEDED'),
      )
      await member.stop()
      return member.status.height
    })
  expect(await live(70)).toBe(70n)
  await flip('journal', 1_000_000)
  expect(await live(1)).toBe(71n)
})
