/** Checks the names of nodes on real daemons, which all run on one host. */
import { hostname } from 'node:os'
import { askCommand, type MemberStatus } from '@mycelium/component'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { createLogger } from '../../packages/node/src/daemon/logger.ts'
import { must, mycelium, Place, untilNamed } from '../../packages/node/test/commands-kit.ts'

const PATIENCE = { timeout: 60_000, interval: 50 }
/** The name of the first node, which it takes from the host name. */
const host = (): string => first.status.name ?? ''

const place = new Place()
const at = (folder: string): string[] => ['--data-dir', place.path(folder)]
const sentences: string[] = []
const logger = createLogger({
  level: 'info',
  form: 'sentences',
  write: (line) => sentences.push(line),
  unixMs: Date.now,
})
let first: Daemon
let second: Daemon
let light: Daemon

async function join(folder: string, ...options: readonly string[]): Promise<void> {
  const token = await must('token', 'create', ...at('first'), ...options)
  await must('join', '--token-file', place.put('token', token), ...at(folder))
}

beforeAll(async () => {
  await must('init', '--name', 'garden', ...at('first'))
  first = await place.start('first', {}, { logger })
  await untilNamed(first)
  await join('second')
  await join('light', '--type', 'light')
  const wish = { nodeName: 'moss' }
  ;[second, light] = await Promise.all([place.start('second', wish), place.start('light', wish)])
  await untilNamed(first, second, light)
}, 120_000)
afterAll(() => place[Symbol.asyncDispose]())

it('names begin as the host name or the setting, and are unique', async () => {
  expect(first.status.name).toContain(/[a-z0-9]+/.exec(hostname().toLowerCase())?.[0])
  expect([second.status.name, light.status.name].sort()).toEqual(['moss', 'moss-2'])
  await must('node', 'set', second.status.node, '--name', 'fern', ...at('first'))
  await must('node', 'set', light.status.node, '--name', 'moss', ...at('first'))
  await vi.waitUntil(() => light.status.name === 'moss' && second.status.name === 'fern', PATIENCE)
})

it('people see names, and programs get ids with names beside them', async () => {
  const { node } = first.status
  expect(await must('nodes', ...at('first'))).toMatch(new RegExp(`^${host()} \\* +${node} `, 'm'))
  const { stdout } = await mycelium('status', ...at('first'))
  expect(stdout.match(/^.*12D3\w+/gm)?.filter((line) => !line.startsWith('listen'))).toEqual([
    `node     ${host()} (${node}`,
  ])
  expect(stdout).toContain(`/p2p/${node}`)
  const [head = '', ...rows] = (await must('members', ...at('first'))).split('\n')
  const own = rows.find((row) => row.startsWith(`${host()} `))
  expect(own?.indexOf('leader')).toBe(head.indexOf('ROLE'))
  expect(JSON.parse(await must('members', '-o', 'json', ...at('first')))).toMatchObject({
    leader: node,
    members: expect.arrayContaining([expect.objectContaining({ node, name: host() })]) as unknown,
  })
  expect(await must('identity', 'show', ...at('first'))).toMatch(
    new RegExp(`^node +${node}, an authority\nname +${host()}\n`),
  )
  logger.log('info', 'seen', { peer: light.status.node })
  expect(sentences.at(-1)).toMatch(/ seen: peer moss$/)
})

it("users' data keeps its ids", async () => {
  const { node } = second.status
  await must('kv', 'put', node, node, ...at('first'))
  expect(await must('kv', 'get', node, ...at('first'))).toContain(node)
  expect(await must('kv', 'get', node, '--prefix', ...at('first'))).not.toContain('fern')
})

it('commands and HTTP requests take names', async () => {
  expect(await askCommand(first.socket, 'trust', { node: 'fern' })).toMatchObject({
    node: second.status.node,
    name: 'fern',
  })
  await must(
    'volume',
    'create',
    'v',
    '--size',
    '1M',
    '--copies',
    '1',
    '--allow',
    'moss',
    ...at('first'),
  )
  expect(await must('volume', 'show', 'v', ...at('first'))).toMatch(/^allowed +full nodes, moss$/m)
  for (const command of [['revoke'], ['links'], ['members', 'promote'], ['kubernetes', 'admit']]) {
    const { exitCode, stderr } = await mycelium(...command, 'frog', ...at('first'))
    expect([exitCode, stderr]).toEqual([2, expect.stringContaining('no node is named frog: ')])
  }
})

it('a name that is taken, is invalid or comes from a light node is refused', async () => {
  const refusal = async (name: string, folder: string): Promise<string> => {
    const { exitCode, stderr } = await mycelium(
      'node',
      'set',
      'moss',
      '--name',
      name,
      ...at(folder),
    )
    return `${exitCode} ${stderr}`
  }
  expect(await refusal('fern', 'first')).toMatch(/^4 .*another node is already named fern/)
  expect(await refusal('12d3koow', 'first')).toMatch(/^2 .*start with a letter/)
  expect(await refusal('king', 'light')).toMatch(/^3 .*only an authority can name or label/)
})

it('the name of a revoked node becomes free', async () => {
  expect(await must('revoke', 'moss', ...at('first'))).toMatch(/^moss is no longer a member\n/)
  const audit = await must('audit', 'show', ...at('first'))
  expect(audit).toMatch(/fact:node-revoked .*subject=\w.*command:revoke .*node=\w/s)
  await light[Symbol.asyncDispose]()
  expect(await must('node', 'set', 'fern', '--name', 'moss', ...at('first'))).toBe(
    'fern is now moss\n',
  )
})

it('names are shown after a restart without a majority', async () => {
  await vi.waitUntil(() => second.status.name === 'moss', PATIENCE)
  const { node, name } = first.status
  await second[Symbol.asyncDispose]()
  await first[Symbol.asyncDispose]()
  const alone = await place.start('second')
  const names = alone.status.members.map((one: MemberStatus) => [one.node, one.name])
  expect(Object.fromEntries(names)).toMatchObject({ [node]: name, [alone.status.node]: 'moss' })
  expect(alone.status.isReady).toBe(false)
})
