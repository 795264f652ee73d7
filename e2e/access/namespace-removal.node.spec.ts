/** Tests the removal of a namespace against all that the components declare, without guests. */
import { fileURLToPath } from 'node:url'
import { askCommand } from '@mycelium/component'
import { NAMESPACES_PREFIX } from '@mycelium/component/records'
import { VMS_PREFIX } from '@mycelium/lan/core'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, it, vi } from 'vitest'
import * as z from 'zod'
import { COMPONENTS } from '../../packages/node/src/components.ts'
import { BUILT_IN } from '../../packages/node/src/composition.ts'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import { TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'
import { encodeDefinition } from '../../components/vms/src/component/definition.ts'
import { someVm } from '../../components/vms/test/some-vm.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX })

/** No other text in the shared state has this name in it. */
const NAME = 'lodger'

/** The commands that put a namespace into a record, with inputs that do so. */
const EXERCISED: readonly (readonly [command: string, input: object])[] = [
  ['person.add', { name: 'ann', grants: [`${NAME}=admin`] }],
  ['person.set', { name: 'bob', grants: ['default=read', `${NAME}=use`] }],
  ['key.create', { name: 'ci', grants: [`${NAME}=read`] }],
  ['task.grant', { name: 'pods/batch', namespace: NAME }],
  ['network.create', { name: 'backend', namespace: NAME }],
  ['bridge.export', { bridge: 'parents', target: 'commands', grants: [`${NAME}=admin`] }],
  ['bridge.export', { bridge: 'parents', target: 'web:80' }],
  ['bridge.import', { bridge: 'parents', name: 'backups', projects: ['web'], port: 80 }],
]

const NEEDS_GUEST = 'It needs a guest, so the test writes its record.'
const STORES_NOTHING = 'It stores nothing.'
/** The other commands whose input has a namespace or a grant, and why they are not run. */
const NOT_EXERCISED = {
  'network.remove': 'It only takes from the record of network.create.',
  'project.deploy': NEEDS_GUEST,
  'project.deploy-git': NEEDS_GUEST,
  'project.deploy-text': NEEDS_GUEST,
  'project.https': STORES_NOTHING,
  'project.plan': STORES_NOTHING,
  'project.plan-git': STORES_NOTHING,
  'project.plan-text': STORES_NOTHING,
  'task.map': STORES_NOTHING,
  'vm.create': NEEDS_GUEST,
  'vm.plan': STORES_NOTHING,
}

/** Starts two networks with a bridge. `garden` has the namespace with a project and a guest. */
async function openGarden(place: Place) {
  const components = ['guestless-component', 'state-probe'].map((name) =>
    fileURLToPath(new URL(`programs/${name}.ts`, import.meta.url)),
  )
  place.put('etc/config.yaml', JSON.stringify({ components }))
  const start = async (name: string) => {
    const run = (line: string) => must(...line.split(' '), '--data-dir', place.path(name))
    await run(`init --name ${name}`)
    const { socket } = await place.start(name, { vms: false, accessPort: 0 })
    await run('status --wait')
    return { run, ask: (command: string, input: object) => askCommand(socket, command, input) }
  }
  const [garden, parents] = await Promise.all([start('garden'), start('parents')])
  const [port] = await freePorts(1)
  const token = await garden.run(`bridge invite parents --kind full --at 127.0.0.1:${port}`)
  await parents.run(`bridge accept garden --kind full --token-file ${place.put('token', token)}`)
  await parents.run('bridge export garden backups --size 10M')
  await garden.run(`namespace create ${NAME} --projects 3 --lan`)
  await garden.run('person add bob --grant default=read')
  await garden.ask('guestless.add', { name: 'draft', namespace: NAME })
  const network = { address: '10.0.2.15/24', mac: '52:54:00:00:00:01' }
  const vm = someVm({ version: 9, name: 'web', namespace: NAME, isStopped: true, network })
  const json = Buffer.from(encodeDefinition(vm)).toString()
  await garden.ask('probe.put', { key: VMS_PREFIX + vm.name, json })
  return garden
}

it('exercises every command that takes a namespace or a grant, or says why not', () => {
  const taking = [...BUILT_IN.commands].filter(([, { spec }]) => {
    const input = z.toJSONSchema(spec.input, { io: 'input', unrepresentable: 'any' })
    return /"\w*(?:namespace|grant)\w*":\{/i.test(JSON.stringify(input))
  })
  const exercised = EXERCISED.map(([command]) => command)
  const others = taking.map(([name]) => name).filter((name) => !exercised.includes(name))
  expect(others.sort()).toEqual(Object.keys(NOT_EXERCISED))
})

it('removes a namespace, makes another of that name, and finds nothing inherited', async () => {
  await using place = new Place()
  const { run, ask } = await openGarden(place)
  const naming = async () =>
    ((await ask('probe.search', { text: NAME })) as { keys: string[] }).keys
  for (const [command, input] of EXERCISED) await ask(command, input)

  // Each record that names the namespace is declared, and each declaration has such a record.
  const declared = await Promise.all(COMPONENTS.flatMap((one) => one.loadNamespaced?.() ?? []))
  const prefixes = [NAMESPACES_PREFIX, ...declared.map(({ spec }) => spec.records)]
  const kinds = (await naming()).map((key) => prefixes.find((one) => key.startsWith(one)) ?? key)
  expect(new Set(kinds)).toEqual(new Set(prefixes))

  // Each refusal names a command that removes its referrer.
  const fixes: string[] = []
  for (;;) {
    const refusal = await ask('namespace.remove', { name: NAME }).then(() => undefined, String)
    if (refusal === undefined) break
    const [, fix = refusal] = /To do: mycelium (.*)/.exec(refusal) ?? []
    expect(fixes).not.toContain(fix)
    fixes.push(fix)
    await run(fix)
  }
  expect(fixes.sort()).toEqual([
    'bridge unexport parents commands',
    'bridge unexport parents web',
    'bridge unimport parents backups',
    'key remove ci',
    'person remove ann',
    'person set bob --grant default=read',
    'rm draft',
    'task revoke pods/batch',
    'vm delete web',
  ])
  expect(await naming()).toEqual([])
  for (const [command, input] of EXERCISED)
    await expect(ask(command, input)).rejects.toThrow(/there is no (?:namespace|project)/)

  await run(`namespace create ${NAME}`)
  expect(await naming()).toEqual([NAMESPACES_PREFIX + NAME])
  expect(await run('namespace')).toMatch(/^lodger +0 +0 MiB +0 MiB +no +any$/m)
})
