import { existsSync } from 'node:fs'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { TestNode } from '@mycelium/component/testing'
import { expect, it } from 'vitest'
import { KEY } from './machine.ts'
import { createFolder, openManagement, problemsOf } from './management-kit.ts'

const moduleOf = (fields: object): string =>
  `export const component = ${JSON.stringify({ name: 'greeter', ...fields })}`

async function openComponents() {
  const opened = await openManagement(['full', 'full', 'light'])
  const { network, one, say, machineOf } = opened
  const folder = await createFolder()
  const [key, source, out] = ['key', 'source.mjs', 'out.tar'].map((name) => join(folder, name))
  await writeFile(key!, KEY.privateKey)
  const pack = async (text: string, version = '1.0.0'): Promise<string> => {
    await writeFile(source!, text)
    await say(one, `component pack ${source} ${out} --key ${key} --as ${version}`)
    return out!
  }
  return {
    ...opened,
    pack,
    add: async (version: string, starts = 'always') => {
      const file = await pack(moduleOf({ version, starts }), version)
      return await say(one, `component add ${file} --hold-seconds 2`)
    },
    /** Returns the versions that run on each node, as their code has them. */
    running: async () => {
      const versionsOn = (node: TestNode) =>
        [...machineOf(node).loaded].map(
          async (file) => /[\d.]{5}/.exec(await readFile(file, 'utf8'))?.[0],
        )
      return await Promise.all(
        network.nodes.map(async (node) => (await Promise.all(versionsOn(node))).join()),
      )
    },
  }
}

it('tries a component on each full node, runs it everywhere, and removes its code', async () => {
  const { one, two, three, say, add, running, machineOf, time } = await openComponents()
  expect(await add('1.0.0')).toMatch(
    new RegExp(`on ${one.id}\n.* on ${two.id}\ngreeter 1.0.0 is added`),
  )
  await time.until(async () => expect(await running()).toEqual(['1.0.0', '1.0.0', '1.0.0']))
  await add('2.0.0')
  await time.until(async () => expect(await running()).toEqual(['2.0.0', '2.0.0', '2.0.0']))
  expect(await say(three, 'component')).toMatch(/greeter +2\.0\.0 +\w+ +running\n$/)

  const [file = ''] = machineOf(three).loaded
  await expect(say(three, 'component remove greeter')).rejects.toThrow('only full nodes')
  await say(two, 'component remove greeter')
  await time.until(() => expect(existsSync(file)).toBe(false))
  expect(await running()).toEqual(['', '', ''])
})

it('a version that fails on one full node is withdrawn, and the former one runs on', async () => {
  const { one, two, add, say, running, machineOf, time } = await openComponents()
  await add('1.0.0')
  machineOf(two).failure = 'its port is taken'
  await expect(add('2.0.0')).rejects.toThrow(`on ${two.id}, it fails: its port is taken`)
  machineOf(two).failure = undefined
  await time.until(async () => expect(await running()).toEqual(['1.0.0', '1.0.0', '1.0.0']))
  expect(await say(one, 'component')).not.toContain('2.0.0')
})

it('withdraws a version whose command has died with its node', async () => {
  const { one, two, pack, say, running, machineOf, time } = await openComponents()
  const file = await pack(moduleOf({ starts: 'always' }))
  const adding = Promise.allSettled([one.run('component', 'add', file, '--hold-seconds', '20')])
  await time.until(() => expect(machineOf(two).loaded.size).toBe(1))
  await time.during(one.kill())
  expect(await adding).toMatchObject([{ status: 'rejected' }])
  await time.until(async () => expect(await say(two, 'component')).toContain('has no components'))
  await time.until(async () => expect(await running()).toEqual(['', '', '']))
})

it('loads a component for a command, also after the node that added it has died', async () => {
  const { one, two, three, add, say, running, machineOf, time } = await openComponents()
  await add('1.0.0', 'wanted')
  await time.until(async () => expect(await say(two, 'component')).toContain('stored'))
  expect(await say(three, 'component')).toContain('absent')
  await time.during(one.kill())
  const supplier = machineOf(three).supplier!
  expect(await supplier.outlineOf('unknown', {})).toBeUndefined()
  await time.during(supplier.supply('greeter', {}))
  expect(await running()).toEqual(['', '', '1.0.0'])
  await time.pass(65_000)
  expect(await running()).toEqual(['', '', ''])
})

it('never loads code that has changed on the disk, and fetches it again', async () => {
  const { three, add, running, machineOf, time } = await openComponents()
  await add('1.0.0')
  await time.until(() => expect(machineOf(three).loaded.size).toBe(1))
  const [file = ''] = machineOf(three).loaded
  await time.during(three.kill())
  await writeFile(file, moduleOf({ version: '6.6.6', starts: 'always' }))
  await time.during(three.start())
  await time.until(() => expect(machineOf(three).loaded.size).toBe(1))
  expect(await running()).toEqual(['1.0.0', '1.0.0', '1.0.0'])
  expect(three.audit).toContainEqual(expect.objectContaining({ event: 'component:damaged' }))
})

it('a node that no longer trusts the signer says so, and does not load its copy', async () => {
  const { three, add, machineOf, time } = await openComponents()
  await add('1.0.0')
  await time.until(() => expect(machineOf(three).loaded.size).toBe(1))
  await time.during(three.kill())
  machineOf(three).trustedKeys = []
  await time.during(three.start())
  await time.until(() => expect(problemsOf(three)).toMatch(/greeter.*not signed by a key/))
  expect(machineOf(three).loaded.size).toBe(0)
})

it('stops a component that throws, reports it, and starts it again later', async () => {
  const { two, add, machineOf, time } = await openComponents()
  await add('1.0.0')
  machineOf(two).uncaught = 'it threw an error'
  await time.until(() => expect(problemsOf(two)).toMatch(/greeter.*it threw an error/))
  machineOf(two).uncaught = undefined
  await time.until(() => expect(problemsOf(two)).toBe(''))
  expect(machineOf(two).loaded.size).toBe(1)
})

it('packs only a bundled component whose name is free', async () => {
  const { pack } = await openComponents()
  await expect(pack("import './missing.mjs'")).rejects.toThrow('bundle what it imports')
  await expect(pack('export {}')).rejects.toThrow('it exports no component')
  await expect(pack(moduleOf({ name: 'drain' }))).rejects.toThrow('that of a built-in command')
})

it('under the policy quorum, proposes a component instead of running it', async () => {
  const { add, running, decisions } = await openComponents()
  decisions.areNeeded = true
  await expect(add('1.0.0')).rejects.toThrow('mycelium approve p1')
  expect(await running()).toEqual(['', '', ''])
  decisions.approved.push(...decisions.proposed)
  expect(await add('1.0.0')).toContain('greeter 1.0.0 is added')
})
