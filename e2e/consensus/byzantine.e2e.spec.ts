/** Tests that seven daemons reach decisions while two of them are Byzantine. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { BUNDLE } from '../../packages/node/test/bundle.ts'
import { eventually, Garden } from '../support/decisions-kit.ts'

const LYING = fileURLToPath(
  new URL('../../packages/consensus/test/programs/lying-component.ts', import.meta.url),
)
const [HONEST, LIARS] = [
  ['a', 'b', 'c', 'd', 'e'],
  ['x', 'y'],
]

interface Listed {
  readonly evidence: readonly { readonly id: string; readonly against: readonly string[] }[]
}

function up(garden: Garden, name: string): AsyncDisposable {
  const args = ['--conditions=@mycelium/source', BUNDLE, 'up', '--data-dir', garden.path(name)]
  const env = {
    ...process.env,
    MYCELIUM_LISTEN: '/ip4/127.0.0.1/tcp/0',
    MYCELIUM_MDNS: 'false',
    MYCELIUM_AUTO_APPROVE: 'policy,exclude-proven',
    ...(LIARS.includes(name) && { MYCELIUM_COMPONENTS: LYING }),
  }
  const child = spawn(process.execPath, args, { stdio: 'ignore', env })
  const ended = once(child, 'exit')
  return {
    [Symbol.asyncDispose]: async () => {
      child.kill()
      await ended
    },
  }
}

it('seven daemons decide despite two Byzantine ones; an outsider checks the evidence', async () => {
  const ends = new AsyncDisposableStack()
  onTestFinished(() => ends.disposeAsync())
  const garden = ends.use(new Garden())
  await garden.enter('a')
  ends.use(up(garden, 'a'))
  await garden.meet(['a'])
  const others = [...HONEST.slice(1), ...LIARS]
  // A handshake has a deadline, which a busy machine may miss.
  for (const name of others) await eventually(() => garden.enter(name, 'a'))
  const daemons = new Map(others.map((name) => [name, ends.use(up(garden, name))]))
  await garden.meet([...HONEST, ...LIARS])
  const liars = LIARS.map((name) => garden.ids[name]!).sort()

  // A Byzantine node that is slower than the quorum gets no chance to misbehave at that height.
  let evidence: Listed['evidence'] = []
  for (let value = 1; evidence.length < liars.length; value++) {
    await garden.propose('a', `policy tasks.liars ${value % 16}`)
    await garden.shows(HONEST, 'decisions', `policy   tasks.liars ${value % 16}\n`)
    ;({ evidence } = await garden.ask<Listed>('b', 'evidence list'))
  }
  expect(evidence.flatMap(({ against }) => against).sort()).toEqual(liars)
  await garden.shows('c', 'status', '5 of 7 full nodes must agree; tolerates 2 Byzantine nodes')
  await garden.shows(HONEST, 'nodes', /( 0 barred [^]*){2}/)
  expect((await garden.do('c', 'nodes')).match(/ yes +100 /g)).toHaveLength(HONEST.length)
  await garden.shows('d', `trust ${liars[0]}`, /Byzantine fault +0 +[0-9a-f]{16}, signed by [5-7]/)

  const { log } = (await garden.decisions('e')).status!
  const { network } = await garden.ask<{ network: string }>('e', 'identity show')
  await garden.propose('a', `exclude ${garden.ids['x']}`)
  await garden.shows(HONEST, 'decisions', '4 of 6 full nodes must agree')
  await garden.meet([...HONEST, 'y'])
  await garden.shows('e', `trust ${garden.ids['y']}`, 'cannot connect again')
  await daemons.get('y')?.[Symbol.asyncDispose]()
  await garden.meet(HONEST)
  ends.use(up(garden, 'y'))
  await eventually(async () =>
    expect((await garden.try('y', 'status')).stdout).toContain('mycelium propose pardon'),
  )
  await garden.meet(HONEST)
  await garden.propose('abcd', `pardon ${garden.ids['y']}`)
  await garden.shows('e', `trust ${garden.ids['y']}`, /was pardoned +10 /)
  await garden.meet([...HONEST, 'y'])

  const home = garden.path('outside')
  mkdirSync(home)
  const env = { HOME: home, MYCELIUM_DATA_DIR: `${home}/data`, MYCELIUM_CONFIG_DIR: `${home}/etc` }
  for (const { id, against } of evidence) {
    await garden.do('e', `evidence export ${id.slice(0, 16)} ${garden.path(id)}`)
    const args = [BUNDLE, 'evidence', 'check', garden.path(id), '--log', log]
    const { stdout } = await promisify(execFile)(process.execPath, args, { env })
    expect(stdout.split('\n')).toEqual([
      `proven   ${against[0]} signed two conflicting votes`,
      `network  ${network}`,
      `log      ${log}`,
      '',
    ])
  }
  expect(readdirSync(home)).toEqual([])
}, 300_000)
