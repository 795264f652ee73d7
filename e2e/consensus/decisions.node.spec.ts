/**
 * Tests decisions on one network. Each test continues from the state that the previous one left.
 */
import { cpSync, existsSync, globSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { IS_LONG_FORM, ONLY_LONG } from '@mycelium/test-support/long-form'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { eventually, Garden } from '../support/decisions-kit.ts'

let garden: Garden
const daemons = new Map<string, Daemon>()

async function start(name: string): Promise<void> {
  // A node gets a new port each time it starts.
  const peers = [...daemons.values()].flatMap(({ status: { listening, node } }) =>
    listening.map((address) => `${address.split('/p2p/')[0]}/p2p/${node}`),
  )
  daemons.set(name, await garden.start(name, { peers, mdns: false }))
}

async function stop(name: string): Promise<void> {
  await daemons.get(name)?.[Symbol.asyncDispose]()
  daemons.delete(name)
}

async function refuses(name: string, line: string, why: string): Promise<void> {
  const { exitCode, stderr } = await garden.try(name, line)
  expect(stderr).toContain(why)
  expect(exitCode).not.toBe(0)
}

const voters = (name: string, count: number): Promise<void> =>
  eventually(async () => expect((await garden.decisions(name)).status?.reached).toBe(count))

/** Lets the light node miss two more rotations, and readmits it while it is stopped. */
async function rejoinAfterRotations(): Promise<void> {
  const rotations = (count: number): RegExp => new RegExp(`(?:isolation-rotated[^]*?){${count}}`)
  await stop('e')
  for (const count of [2, 3]) {
    await garden.propose('abc', 'rotate isolation-key')
    await garden.shows('abcd', 'audit show --last 1000', rotations(count))
  }
  const token = garden.put('e.token', await garden.do('a', 'token create --type light'))
  await garden.do('e', `rejoin --token-file ${token}`)
  await start('e')
  await garden.shows('e', 'audit show --last 1000', rotations(3))
}

beforeAll(async () => {
  garden = new Garden()
  await garden.enter('a')
  await start('a')
  await garden.enter('b', 'a')
  await start('b')
  await garden.meet(['a', 'b'])
})

afterAll(() => garden[Symbol.asyncDispose]())

it('creates no consensus log for queries or invalid proposals', async () => {
  expect(await garden.do('a', 'decisions')).toContain('tolerates crashes only')
  expect(await garden.do('a', 'evidence')).toContain('no evidence')
  expect(await garden.do('a', `trust ${garden.ids['b']}`)).toContain('trusted like every node')
  await refuses('a', 'propose policy colour green', 'there are membership, upgrades, tasks.liars')
  await refuses('a', 'propose policy tasks.liars 16', 'from 0 to 15')
  await refuses('a', 'propose policy membership quorum', 'it takes 4 full nodes, not 2')
  await refuses('a', `propose admit ${garden.ids['b']}`, 'a token is enough')
  await refuses('b', 'propose rotate network-key', 'the node that ran init')
  await refuses('a', 'trust 12D3', 'is not a node name or id')
  expect(existsSync(garden.path('a/components/consensus'))).toBe(false)
})

it('creates one log for two concurrent proposals, which survive a full restart', async () => {
  const [first, second] = await Promise.all([
    garden.propose('a', 'policy volumes.copies 2'),
    garden.propose('b', 'policy tasks.liars 1'),
  ])
  for (const name of 'ab') await stop(name)
  for (const name of 'ab') await start(name)
  await garden.shows('ab', 'decisions', '1 proposal to answer')
  await garden.do('b', `approve ${first.slice(0, 6)}`)
  expect(await garden.do('a', `reject ${second}`)).toContain('rejected by 1')
  await garden.shows('ab', 'decisions', /policy +tasks.liars 0\npolicy +volumes.copies 2/)
  await refuses('a', `reject ${first}`, 'is decided already')
  await garden.meet(['a', 'b'])
  await refuses('b', 'volume create thin --size 16M --copies 1', 'volumes.copies')
  expect(await garden.do('b', 'audit show')).toContain('proposal:decided')
})

it('admits nodes while one of two is down, and gives the new full nodes a vote', async () => {
  await stop('b')
  for (const name of 'cd') await garden.enter(name, 'a')
  for (const name of 'bcd') await start(name)
  await garden.shows(
    'abcd',
    'decisions',
    /3 of 4 full nodes must agree; tolerates 1 Byzantine node[^]*copies 2/,
  )
  await garden.shows('a', `trust ${garden.ids['d']}`, /became a member +10 /)
  // Nodes cannot earn trust in a network that runs no tasks.
  await garden.meet(['a', 'b', 'c', 'd'])
  await garden.do('a', 'volume create vault --size 16M --class critical --copies 3')
  await garden.do('a', 'volume delete vault')
})

it.skipIf(ONLY_LONG)(
  `issues a new vote key if the vote directory is restored or damaged${ONLY_LONG}`,
  async () => {
    const [restored = '', damaged = ''] = ['c', 'd'].flatMap((name) =>
      globSync(garden.path(`${name}/components/consensus/*/votes-1`)),
    )
    await stop('c')
    cpSync(restored, garden.path('copy'), { recursive: true })
    rmSync(restored, { recursive: true })
    renameSync(garden.path('copy'), restored)
    await start('c')
    expect(await garden.do('c', 'audit show')).toContain('vote-key:dropped')
    await voters('c', 4)
    await stop('d')
    writeFileSync(`${damaged}/journal`, 'rubbish'.repeat(1_000))
    await start('d')
    await voters('d', 4)
  },
)

it('refuses changes by a single authority once membership is by quorum', async () => {
  await garden.meet(['a', 'b', 'c', 'd'])
  await garden.propose('abc', 'policy membership quorum')
  await garden.shows('abcd', 'decisions', 'policy   membership quorum')
  await refuses('a', `revoke ${garden.ids['d']}`, 'mycelium propose')
  await refuses('a', 'identity rotate --what network-key', 'by a decision')
  await stop('d')
  await refuses('d', 'identity rotate --what isolation-key', 'by a decision')
  await start('d')
  await expect(garden.enter('e', 'a', 'rhizomorph')).rejects.toThrow('propose admit')
})

it('admits, rotates and excludes by decisions, which a light node follows', async () => {
  await garden.propose('abc', `admit ${garden.ids['e']} --light`)
  await garden.shows('abcd', 'decisions', /decided +admit/)
  await garden.do('e', `join --token-file ${garden.path('e.token')}`)
  await start('e')
  await garden.shows('e', 'decisions', /this node follows[^]*policy   membership quorum/)
  await refuses('e', 'propose rotate isolation-key', 'only full nodes')
  await garden.propose('abc', 'rotate network-key')
  await garden.propose('bcd', 'rotate isolation-key')
  await garden.shows('de', 'identity show -o json', '"keyRotations":1')
  await garden.shows('ae', 'audit show', 'fact:isolation-rotated')
  if (IS_LONG_FORM) await rejoinAfterRotations()
  await garden.propose('cda', `exclude ${garden.ids['e']}`)
  await garden.shows('b', 'audit show', 'fact:node-revoked')
  await garden.meet(['a', 'b', 'c', 'd'])
  await stop('e')
})

it('continues in a new log when the quorum is lost and the remaining nodes agree', async () => {
  await refuses('a', 'decisions refound --yes', 'has its quorum')
  const before = await garden.decisions('a')
  for (const name of 'cd') await stop(name)
  await garden.shows('ab', 'decisions', 'only 2 can vote now')
  const line = `decisions refound --without ${garden.ids['c']} ${garden.ids['d']}`
  await refuses('a', line, 'add --yes')
  expect((await garden.try('a', `${line} --yes`)).stdout).toContain('run the same command')
  expect((await garden.decisions('a')).status?.log).toBe(before.status?.log)
  expect(await garden.do('b', `${line} --yes`)).toContain('2 of 2 full nodes')
  await garden.shows('ab', 'decisions', /policy +membership authority[^]*policy +volumes.copies 2/)
  await garden.propose('ab', 'policy volumes.copies 1')
  await start('c')
  await garden.shows('abc', 'decisions', /2 of 3 full nodes[^]*policy   volumes.copies 1/)
})
