import { createSeededRandom, createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { defineComponent, type StateService } from '../../src/index.ts'
import { NamedStore, SharedSecret } from '../../src/records.ts'
import { createTestNetwork, type TestNode, type TestNodeType } from '../../src/testing.ts'

const PREFIX = 'config/safes/'
const schema = z.looseObject({ name: z.string(), copies: z.record(z.string(), z.string()) })
type Safe = z.output<typeof schema>

const codeIn = (secret: Buffer): string | undefined => String(secret).split(' ')[0]
const SECRET = new SharedSecret<Safe>({
  records: PREFIX,
  field: 'copies',
  purposeOf: ({ name }) => `safe ${name}`,
  nameOf: ({ name }) => name,
  owner: 'the safe',
  contents: {
    'safe-code': {
      title: 'the code of a safe',
      fix: 'set the code of NAME',
      isSame: (one, other) => codeIn(one) === codeIn(other),
    },
    'safe-key': {
      title: 'the key of a safe',
      fix: 'change the lock',
      isIn: ({ name }) => name === 'vault',
      mustBeReplaced: true,
    },
  },
})

const ALARM_PREFIX = 'config/alarms/'
const ALARM = new SharedSecret({
  records: ALARM_PREFIX,
  field: 'holders',
  owner: 'the alarm',
  contents: { 'alarm-code': { title: 'the code of the alarm', fix: 'install another' } },
})

/** It has no code that runs, so all that happens to its records is the node's work. */
const safes = defineComponent({
  name: 'safes',
  secretRecords: ['config/'],
  loadSecret: async () => [SECRET, ALARM],
})

/** Stands in for the names of the nodes, by id. */
const lastNames = new Map<string, string>()
const naming = defineComponent({
  name: 'names',
  starts: 'always',
  load: async () => () => ({
    handlers: {},
    naming: {
      names: () => new Map(),
      lastNameOf: async (node: string) => lastNames.get(node),
      untilNamed: async () => {},
    },
  }),
})

async function createNetwork(...nodes: TestNodeType[]) {
  const clock = createVirtualClock()
  const deps = { clock, random: createSeededRandom(1) }
  const network = await createTestNetwork(deps, { components: [naming, safes], nodes })
  onTestFinished(() => network[Symbol.asyncDispose]())
  const settle = () => clock.advance(6_000)
  const on = async (node: TestNode) => {
    const context = await node.contextWith<StateService>(['state'])
    const store = new NamedStore(context, PREFIX, schema)
    const read = async (name: string) => (await store.find(name, {}))!
    const change = async (name: string, by: (now: Safe | undefined) => Safe) => {
      await store.replace(name, by, {})
      await settle()
    }
    return {
      read,
      open: async (name: string) => String(SECRET.open(context, await read(name))),
      set: (name: string, text: string) =>
        change(name, (previous) =>
          SECRET.seal(context, { name, copies: {} }, Buffer.from(text), { previous }),
        ),
      share: (name: string, ...holders: TestNode[]) =>
        change(name, (now) =>
          SECRET.share(
            context,
            now!,
            holders.map(({ id }) => id),
          ),
        ),
    }
  }
  const revoke: typeof network.revoke = async (...given) => {
    await network.revoke(...given)
    await settle()
  }
  const [ann, bob] = network.nodes as [TestNode, TestNode]
  return { network, ann, bob, own: await on(ann), on, revoke, settle }
}

async function knownOn(node: TestNode): Promise<string[]> {
  const { secrets } = (await node.call('secrets.list')) as { secrets: { id: string }[] }
  return secrets.map(({ id }) => id)
}

it('seals a secret for a full node that joins later, and for no light node', async () => {
  const { network, own, on, settle } = await createNetwork('full')
  await own.set('desk', 'hunter2')
  const [full, light] = [await network.add('full'), await network.add('light')]
  await settle()
  expect(await (await on(full)).open('desk')).toBe('hunter2')
  await expect((await on(light)).open('desk')).rejects.toThrow('not got the key of the safe desk')
  expect(JSON.stringify(await own.read('desk'))).not.toContain('hunter2')
})

it('drops the copy of a revoked node, and names the secret until its value changes', async () => {
  const { ann, bob, own, revoke } = await createNetwork('full', 'full')
  await own.set('desk', '1234 old')
  expect(ann.problems()).toEqual([])
  await revoke(bob)
  expect(Object.keys((await own.read('desk')).copies)).toEqual([ann.id])
  const finding = {
    name: 'secret-known',
    subject: 'safe-code',
    message: 'a revoked node knows the code of a safe (desk)',
    fix: 'set the code of desk. To keep it: mycelium secrets accept safe-code',
  }
  expect(ann.problems()).toEqual([finding])
  await own.set('desk', '1234 new')
  expect(ann.problems()).toEqual([finding])
  await own.set('desk', '5678 new')
  expect(ann.problems()).toEqual([])
  expect(await own.read('desk')).not.toHaveProperty('formerHolders')
})

it('names only what the node had, even if it lost its copy before it was revoked', async () => {
  const { ann, bob, own, revoke } = await createNetwork('full', 'light')
  await own.set('desk', '1')
  await own.set('hall', '2')
  await own.share('desk', ann, bob)
  await own.share('desk', ann)
  expect(await knownOn(ann)).toEqual([])
  await revoke(bob)
  await own.set('late', '3')
  expect(await knownOn(ann)).toEqual(['safe-code/desk'])
})

it('makes one finding of many entries, and remembers it across a restart', async () => {
  const { ann, bob, own, revoke, settle } = await createNetwork('full', 'full')
  for (const name of ['a', 'b', 'c', 'd', 'e']) await own.set(name, name)
  await revoke(bob)
  await ann.kill()
  await ann.start()
  await settle()
  expect(ann.problems()).toMatchObject([
    {
      message: expect.stringContaining('(a, b, c and 2 more)'),
      fix: expect.stringContaining('of NAME'),
    },
  ])
})

it('accepts one entry, a kind or all, but not what the next revoked node knows', async () => {
  const { network, ann, bob, own, revoke } = await createNetwork('full', 'full', 'full', 'light')
  const [, , cat, light] = network.nodes as TestNode[]
  for (const name of ['desk', 'vault']) await own.set(name, name)
  await revoke(bob)
  const all = ['safe-code/desk', 'safe-code/vault', 'safe-key/vault']
  expect(await knownOn(light!)).toEqual(all)
  await expect(light!.call('secrets.accept', { all: true })).rejects.toThrow('only full nodes')
  await expect(ann.call('secrets.accept', {})).rejects.toThrow('or --all')
  await expect(ann.call('secrets.accept', { ids: ['safe-code', 'x'] })).rejects.toThrow('secret x')
  await ann.call('secrets.accept', { ids: ['safe-code/desk'] })
  expect(await knownOn(ann)).toEqual(all.slice(1))
  await ann.call('secrets.accept', { ids: ['safe-code'] })
  expect(await knownOn(ann)).toEqual(all.slice(2))
  await ann.call('secrets.accept', { all: true })
  expect(await knownOn(ann)).toEqual([])
  expect(ann.audit.at(-1)).toMatchObject({ event: 'command:secrets-accept' })
  await revoke(cat!)
  expect(await knownOn(ann)).toEqual(all)
})

it('refuses to accept what must be replaced after a theft', async () => {
  const { ann, bob, own, revoke } = await createNetwork('full', 'full')
  await own.set('vault', '1')
  await revoke(bob, 'compromised')
  await expect(ann.call('secrets.accept', { all: true })).rejects.toThrow('To do: change the lock')
  expect(await knownOn(ann)).toHaveLength(2)
})

it('tells the verdict of a light node, which follows no records', async () => {
  const { network, bob, own, revoke } = await createNetwork('full', 'full', 'light')
  const light = network.nodes[2]!
  await own.set('desk', '1')
  await revoke(bob)
  await (
    await light.contextWith([])
  ).workload!.survey!({})
  expect(light.problems()).toMatchObject([{ name: 'secret-known' }])
})

it('keeps the last copy, although its holder is revoked', async () => {
  const { ann, bob, own, on, revoke } = await createNetwork('full', 'light')
  await own.set('desk', '1')
  await own.share('desk', ann, bob)
  await (await on(bob)).share('desk', bob)
  await revoke(bob)
  expect(Object.keys((await own.read('desk')).copies)).toEqual([bob.id])
})

it('names a secret that is kept elsewhere, if the node was full while it existed', async () => {
  const { network, ann, bob, revoke, settle } = await createNetwork('full', 'full', 'full', 'light')
  const context = await ann.contextWith<StateService>(['state'])
  const alarms = new NamedStore(context, ALARM_PREFIX, z.looseObject({}))
  await revoke(bob)
  await alarms.replace('hall', () => ({}), {})
  await settle()
  await revoke(network.nodes[3]!)
  expect(await knownOn(ann)).toEqual([])
  await revoke(network.nodes[2]!)
  expect(ann.problems()).toMatchObject([{ subject: 'alarm-code' }])
  await ann.call('secrets.accept', { all: true })
  await settle()
  expect(ann.problems()).toEqual([])
})

it('counts a former id as the node that has inherited from it', async () => {
  const { network, ann, bob, own, revoke } = await createNetwork('full', 'full', 'full')
  const heir = network.nodes[2]!
  await own.set('desk', '1')
  await revoke(bob, 'compromised')
  const context = await heir.contextWith<StateService>(['state'])
  const inherited = (now: Safe | undefined) => SECRET.inherit(context, now!, bob.id)
  await new NamedStore(context, PREFIX, schema).replace('desk', inherited, {})
  expect(await knownOn(ann)).toEqual([])
  await revoke(heir)
  expect(await knownOn(ann)).toEqual(['safe-code/desk'])
})

it('prints the names of nodes, and accepts a secret as it is printed', async () => {
  const { network, ann, bob, own, revoke } = await createNetwork('full', 'full', 'full')
  const unnamed = network.nodes[2]!
  lastNames.set(ann.id, 'ann').set(bob.id, 'bob')
  onTestFinished(() => lastNames.clear())
  for (const name of [ann.id, 'desk']) await own.set(name, '1')
  for (const node of [bob, unnamed]) await revoke(node)
  const { stdout } = await ann.run('secrets', 'list')
  expect(stdout).toMatch(/^safe-code\/ann +.*bob \(revoked\)/m)
  expect(stdout).toContain(unnamed.id)
  expect(stdout).not.toContain(bob.id)
  expect(await knownOn(ann)).toContain(`safe-code/${ann.id}`)
  const accepted = await ann.run('secrets', 'accept', 'safe-code/ann')
  expect(accepted.stdout).toBe('safe-code/ann is accepted.\n')
  expect(await knownOn(ann)).toEqual(['safe-code/desk'])
})
