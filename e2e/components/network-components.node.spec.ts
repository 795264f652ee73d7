/**
 * Tests signed components on the full nodes a and b and the light node c. Each test continues from
 * the state that the previous one left.
 */
import { existsSync, globSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { ask, EXIT_CONFLICT, EXIT_NOT_READY, EXIT_USAGE } from '@mycelium/component'
import { afterAll, beforeAll, expect, it } from 'vitest'
import type { Daemon } from '../../packages/node/src/daemon/daemon.ts'
import { must, mycelium, untilNamed } from '../../packages/node/test/commands-kit.ts'
import { bundleComponent } from './component-bundle.ts'
import { eventually, Garden } from '../support/decisions-kit.ts'

const GREET = 'toy greet --first-name you'

let garden: Garden
let publicKey: string
const daemons = new Map<string, Daemon>()

async function start(name: string): Promise<void> {
  await daemons.get(name)?.[Symbol.asyncDispose]()
  daemons.delete(name)
  const peers = [...daemons.values()].flatMap(({ status: { listening, node } }) =>
    listening.map((address) => `${address.split('/p2p/')[0]}/p2p/${node}`),
  )
  // Each machine trusts its own keys.
  process.env['MYCELIUM_CONFIG_DIR'] = garden.path(`${name}.d`)
  daemons.set(
    name,
    await garden.start(name, { peers, mdns: false, vms: false, nodeName: `node-${name}` }),
  )
}

function trust(name: string, keys: readonly string[]): void {
  garden.put(`${name}.d/config.yaml`, `releaseKeys: [${keys.join()}]`)
}

const packing = (source: string, out: string, version: string, key = 'key'): string =>
  `component pack ${garden.path(source)} ${garden.path(out)} ` +
  `--key ${garden.path(key)} --as ${version}`
const adding = (file: string): string => `component add ${garden.path(file)} --hold-seconds 0`
const copiesOn = (name: string): string[] =>
  globSync(garden.path(`${name}/components/network-components/archives/*/component.mjs`))

async function pack(...given: Parameters<typeof packing>): Promise<void> {
  // `pack` needs no node, and so has no `--data-dir`.
  await must(...packing(...given).split(' '))
}

async function refuses(name: string, line: string, why: RegExp, code: number): Promise<string> {
  const { exitCode, stderr } = await garden.try(name, line)
  expect({ exitCode, stderr }).toEqual({
    exitCode: code,
    stderr: expect.stringMatching(why) as string,
  })
  return stderr
}

/** Changes one byte of the toy's code, so that it would still run and greet differently. */
function changeByte(path: string): void {
  const bytes = readFileSync(path)
  bytes.write('j', bytes.lastIndexOf('hello'))
  writeFileSync(path, bytes)
}

beforeAll(async () => {
  garden = new Garden()
  await Promise.all(
    (['toy', 'moody'] as const).map((one) => bundleComponent(one, garden.path(`${one}.mjs`))),
  )
  const made = await must('release', 'key', garden.path('key'), '-o', 'json')
  publicKey = (JSON.parse(made) as { publicKey: string }).publicKey
  for (const name of 'abc') {
    await garden.enter(name, name === 'a' ? undefined : 'a', name === 'c' ? 'light' : 'full')
    await start(name)
  }
  for (const name of 'ab') trust(name, [publicKey])
  await untilNamed(...daemons.values())
  await pack('toy.mjs', 'toy-1.tar', '1.0.0')
})

afterAll(() => garden[Symbol.asyncDispose]())

it.each([
  ["import 'left-out'", '1.0.0', /cannot be packed: .*left-out/],
  ['export default {}', '1.0.0', /exports no component/],
  ["export const component = { name: 'deploy' }", '1.0.0', /that of a built-in command/],
  ["export const component = { name: 'x' }", 'new', /--as must be like/],
])('refuses to pack %s as %s', async (code, version, why) => {
  garden.put('bad/component.mjs', code)
  const { exitCode, stderr } = await mycelium(...packing('bad', 'bad.tar', version).split(' '))
  expect(stderr).toMatch(why)
  expect([exitCode, existsSync(garden.path('bad.tar'))]).toEqual([EXIT_USAGE, false])
})

it('refuses a file with a changed byte, an unknown signer or an invalid declaration', async () => {
  changeByte(garden.put('changed.tar', readFileSync(garden.path('toy-1.tar'))))
  await refuses('a', adding('changed.tar'), /component.mjs differs from the manifest/, EXIT_USAGE)
  await must('release', 'key', garden.path('other-key'))
  await pack('toy.mjs', 'other.tar', '1.0.0', 'other-key')
  await refuses('a', adding('other.tar'), /not signed by a key that this machine/, EXIT_CONFLICT)
  garden.put('needy.mjs', "export const component = { name: 'needy', needs: ['toy'] }")
  await pack('needy.mjs', 'needy.tar', '1.0.0')
  await refuses('a', adding('needy.tar'), /refused: on node-a, .*needs toy/, EXIT_CONFLICT)
  await refuses('a', adding('none.tar'), /cannot be read: .*none.tar/, EXIT_USAGE)
  await refuses('c', adding('toy-1.tar'), /only full nodes/, EXIT_CONFLICT)
  await refuses('a', 'component remove toy', /there is no component toy/, EXIT_USAGE)
  await refuses('a', GREET, /unknown command 'toy'/, EXIT_USAGE)
  expect(await garden.do('a', 'component')).toContain('has no components')
  await eventually(async () => expect(copiesOn('a')).toEqual([]))
})

it('brings the toy to a node that never had it, once that node trusts the signer', async () => {
  expect(await garden.do('a', adding('toy-1.tar'))).toMatch(/on node-a\n.*on node-b\n.*is added/)
  await garden.shows('c', 'toy greet --help', '--first-name <text>')
  await refuses('c', GREET, /toy is not loaded: .*not signed by a key/, EXIT_NOT_READY)
  expect(copiesOn('c')).toEqual([])

  trust('c', [publicKey])
  garden.put('c.d/components/toy.yaml', 'toyMark: "!"')
  expect(await garden.do('c', `${GREET} --times 2`)).toBe('text  hello hello you!\n')
  expect(await garden.do('c', 'component list')).toMatch(/^toy +1\.0\.0 +\w{16} +running$/m)
  expect((await garden.try('c', 'toy greet --first-name=')).exitCode).toBe(4)
  const { text } = await ask(daemons.get('c')!.socket, { method: 'GET', path: '/openapi.json' })
  expect(text).toContain('/v1/commands/toy.greet')
})

it('does not load a copy with a changed byte, and fetches a good one', async () => {
  const good = readFileSync(garden.path('toy.mjs'))
  for (const name of 'abc') changeByte(copiesOn(name)[0]!)
  // The toy's record starts it again.
  await start('c')
  await garden.shows('c', 'component list', /failed: this node's copy was damaged/)
  await garden.shows('a', 'status', 'the component toy fails')
  await refuses('c', GREET, /component.mjs differs from the manifest/, EXIT_NOT_READY)
  await garden.do('c', 'status --wait')

  writeFileSync(copiesOn('b')[0]!, good)
  expect(await garden.do('c', GREET)).toBe('text  hello you!\n')
})

it('stops at the first node on which a version fails, and leaves every node ready', async () => {
  await pack('moody.mjs', 'moody.tar', '1.0.0')
  const mood = garden.put('b/components/moody/refusing', '')
  await refuses('a', adding('moody.tar'), /refused: on node-b, it fails: not here/, EXIT_CONFLICT)
  await eventually(async () => expect(await garden.do('a', 'component')).not.toContain('moody'))
  expect(await garden.do('c', 'audit show')).not.toContain('moody')

  rmSync(mood)
  garden.put('c/components/moody/sick', '')
  await garden.do('a', adding('moody.tar'))
  await garden.shows('c', 'status', 'the component moody fails: it is sick')
  expect((await ask(daemons.get('c')!.socket, { method: 'GET', path: '/readyz' })).status).toBe(200)
  await garden.do('b', 'component remove moody')
  await eventually(async () => expect([...'abc'].flatMap(copiesOn)).toHaveLength(3))
})

it('loads nothing without a decision under the policy upgrades quorum', async () => {
  await garden.propose('ab', 'policy upgrades quorum')
  await garden.shows('abc', 'decisions', 'upgrades quorum')
  await start('c')
  const remedy = await eventually(() => refuses('c', GREET, /no decision approves/, EXIT_CONFLICT))

  // A decision does not replace the signature, not even for a copy that the node has.
  trust('c', [])
  await garden.propose('ab', /component toy [0-9a-f]{64}/.exec(remedy)![0])
  await eventually(() => refuses('c', GREET, /not signed by a key/, EXIT_CONFLICT))
  trust('c', [publicKey])

  garden.put('toy-2.mjs', readFileSync(garden.path('toy.mjs'), 'utf8').replace('hello', 'ahoy'))
  await pack('toy-2.mjs', 'toy-2.tar', '2.0.0')
  const refusal = await refuses('a', adding('toy-2.tar'), /is now proposed/, EXIT_NOT_READY)
  await eventually(() => garden.do('b', /approve \w{16}/.exec(refusal)![0]))
  await garden.shows('abc', 'decisions', /(?:decided +component toy [0-9a-f]{64}[^]*){2}/)
  // The earlier approval still holds.
  expect(await garden.do('c', GREET)).toContain('hello')
  await garden.do('a', adding('toy-2.tar'))
  await garden.shows('abc', GREET, 'ahoy you')
})

it('removes the code and the commands from all nodes', async () => {
  await garden.do('a', 'component remove toy')
  await eventually(async () => expect([...'abc'].flatMap(copiesOn)).toEqual([]))
  await refuses('c', GREET, /unknown command 'toy'/, EXIT_USAGE)
  const post = { method: 'POST', path: '/v1/commands/toy.greet' } as const
  expect((await ask(daemons.get('c')!.socket, post)).status).toBe(404)
})
