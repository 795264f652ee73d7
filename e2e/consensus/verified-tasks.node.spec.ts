/** Tests `task run --verify` in a growing network with Byzantine nodes. */
import { join } from 'node:path'
import { EXIT_NOT_READY, EXIT_USAGE } from '@mycelium/component'
import { afterAll, expect, it } from 'vitest'
import { eventually, Garden } from '../support/decisions-kit.ts'

const LIAR = join(import.meta.dirname, 'programs/lying-worker.ts')
const timeout = 300_000
/** A module that returns its input. */
const ECHO =
  'AGFzbQEAAAABDAJgAX8Bf2ACf38BfgMDAgABBQQBAQEQBxgDBm1lbW9yeQIABWFsbG9jAAADcnVuAAEK' +
  'FAIFAEGACAsMACAArUIghiABrYQL'

const garden = new Garden()
const { ids } = garden
afterAll(async () => await garden[Symbol.asyncDispose](), timeout)
const module = garden.put('echo.wasm', Buffer.from(ECHO, 'base64'))
const RUN = `task run ${module} --input ${garden.put('input', 'yes')} --timeout 60`

async function add(name: string, config: string, type?: string): Promise<void> {
  await eventually(() => garden.enter(name, 'ann', type))
  garden.put('etc/config.yaml', config)
  await garden.start(name, { nodeName: name })
  garden.put('etc/config.yaml', '')
  await eventually(() => garden.do(name, 'status --wait'))
  await garden.shows(['ann'], 'nodes', new RegExp(`^${name} `, 'm'))
}

/** Waits until the error of an unverifiable task reports the expected workers and exclusions. */
async function untilWorkers(name: string, words: string): Promise<void> {
  await eventually(async () => {
    const { exitCode, stderr } = await garden.try(name, `${RUN} --liars 15`)
    const needed = 'takes 16 workers, and 31 to outvote Byzantine ones'
    expect(stderr).toMatch(new RegExp(`${needed}; ${words}`, 's'))
    expect(exitCode).toBe(EXIT_NOT_READY)
  })
}

it('a Byzantine worker is excluded; four full nodes revoke its trust', { timeout }, async () => {
  await garden.enter('ann')
  const ann = await garden.start('ann')
  await garden.do('ann', 'status --wait')
  for (const name of ['bob', 'cat']) await add(name, 'taskThreads: 1')
  await add('eve', `components: ['${LIAR}']`, 'rhizomorph')
  await untilWorkers('ann', 'it has 3')
  expect(await garden.try('ann', `${RUN} --liars 16`)).toMatchObject({ exitCode: EXIT_USAGE })
  // This must fail before the task runs, or the Byzantine node would be excluded without a report.
  expect((await garden.try('ann', `${RUN} --verify --result ${module}`)).stderr).toContain('exists')
  expect(await garden.try('ann', `${RUN} --verify`)).toEqual({
    exitCode: 0,
    stdout: `${btoa('yes')}\n`,
    stderr:
      `Verified: 2 nodes computed the same result.\n` +
      'eve is Byzantine. This node excludes it for two days.\n',
  })
  await ann[Symbol.asyncDispose]()
  await garden.start('ann')
  await untilWorkers('ann', 'it has 2.*excluded as Byzantine: eve')

  await add('dan', `components: ['${LIAR}']`)
  await untilWorkers('ann', 'it has 3')
  const agreeing: unknown = expect.arrayContaining([ids['bob'], ids['cat']])
  expect(await garden.ask('ann', `${RUN} --verify`)).toMatchObject({
    output: btoa('yes'),
    verified: { agreeing, liars: [ids['dan']], isFinal: true },
  })
  // Another member has not used the Byzantine node, and learns of it from the decision.
  await untilWorkers('bob', '.*excluded as Byzantine: dan')

  expect(await garden.ask('ann', RUN)).not.toHaveProperty('verified')
  await garden.propose(['ann', 'bob', 'cat'], 'policy tasks.liars 1')
  await garden.shows(['ann'], `${RUN} -o json`, '"verified"')
})
