/**
 * usage: drain.ts BUNDLE FOLDER two | three, as the first process of a PID namespace
 *
 * Drains a machine under a Redis client on the LAN, pulls its plug, and resumes it. `two` has two
 * machines and a witness, and a Compose project. `three` has a guest of each other kind.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createWire, DrillNode, Formation, DrillLan, SHOP } from '@mycelium/drills/testing'
import { makeShellDisk } from '../../support/shell-disk.ts'

const [bundle = '', folder = '', part] = process.argv.slice(2)
process.argv[1] = bundle
const signal = AbortSignal.timeout(860_000)
const PROTECTED_MS_MAX = 120_000

async function type(node: DrillNode, line: string): Promise<string> {
  const said = await node.type(line.split(' '))
  console.log(`$ mycelium ${line}\n${said}`)
  return said
}

const vmAt = async (node: DrillNode, name: string) => (await node.command('vm.show', { name })).vm

function untilProtected(formation: Formation, node: DrillNode, name: string): Promise<unknown> {
  const check = async (): Promise<string | undefined> => {
    const { isProtected, message } = await vmAt(node, name)
    return isProtected ? undefined : message
  }
  return formation.wait(() => check().catch(String), `a standby of ${name}`, PROTECTED_MS_MAX)
}

/** Creates the Redis. Returns a function that counts up over one connection from the LAN. */
async function startRedis(formation: Formation, node: DrillNode, prefix: readonly string[]) {
  await type(node, 'vm create cache --image redis --memory 128 --ttl 10000')
  await untilProtected(formation, node, 'cache')
  await type(node, 'lan publish cache -p 6379')
  const { vms } = await node.command('house.list', {})
  const { address = '' } = vms.find(({ vm }) => vm === 'cache') ?? {}
  const client = join(import.meta.dirname, '../../support/programs/lan-client.ts')
  const [program = '', ...args] = [...prefix, process.execPath, client, 'tcp', address, '6379']
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  let count = 0
  const countUp = async (): Promise<void> => {
    child.stdin.write('INCR n\r\n')
    assert.equal((await lines.next()).value, `:${++count}`)
  }
  await countUp()
  return countUp
}

async function two(): Promise<void> {
  const lan = await DrillLan.form({ folder, signal, note: console.log }, 3)
  await lan.deployShop(lan.nodes[0], 1, ['--survive', 'memory'])
  const { runner } = await lan.waitProtected(SHOP)
  const other = lan.otherThan(runner)
  const countUp = await startRedis(lan.formation, runner, lan.laptop.prefix)
  const { holder } = await lan.waitProtected('cache')
  for (const node of [holder, lan.otherThan(holder)]) {
    const stays = lan.otherThan(node)
    const before = [(await vmAt(other, SHOP)).node, (await vmAt(other, 'cache')).node]
    await assert.rejects(type(stays, `drain ${node.id}`), /has no standby.*--accept standby/)
    await type(stays, `drain ${node.id} --accept standby`)
    for (const name of [SHOP, 'cache']) assert.equal((await vmAt(stays, name)).node, stays.id)
    for (const one of (await stays.command('house.list', {})).vms)
      assert.equal(one.holder, stays.id)
    await node.pullPlug()
    await countUp()
    await node.restorePower()
    await type(node, 'status --wait')
    await type(node, `resume ${node.id}`)
    assert.deepEqual([(await vmAt(other, SHOP)).node, (await vmAt(other, 'cache')).node], before)
    await countUp()
    await type(stays, 'ps')
  }
}

async function three(): Promise<void> {
  const [laptop, ...places] = (await createWire(4, signal)).places
  const nodes = places.map((place, index) => {
    const args = ['--gateway', `10.77.0.${101 + index}/24`, '--node-name', `node-${index + 1}`]
    return new DrillNode({ name: `node-${index + 1}`, place, folder, signal, args })
  })
  const [first = assert.fail()] = nodes
  const formation = new Formation({ signal, progress: console.log }, { nodes, slack: 3 })
  await formation.form()
  await formation.waitVoters()
  await type(first, 'lan range 10.203.0.240-249')
  const countUp = await startRedis(formation, first, laptop?.prefix ?? [])
  const before = await vmAt(first, 'cache')
  const node = nodes.find(({ id }) => id === before.node) ?? assert.fail()
  const stays = nodes.find((one) => one !== node) ?? assert.fail()
  const disk = makeShellDisk(folder, '#!/bin/sh\nwhile sleep 1; do echo >/tick; sync; done\n')
  await type(stays, `image import idle ${disk} --format raw`)
  for (const [name, survive] of [
    ['box', 'disk'],
    ['alone', 'memory'],
  ] as const) {
    await type(
      stays,
      `vm create ${name} --image idle --memory 128 --no-network --ttl 10000 --survive ${survive}`,
    )
    await untilProtected(formation, stays, name)
    if ((await vmAt(stays, name)).node !== node.id)
      await type(stays, `vm migrate ${name} --to ${node.id}`)
    await untilProtected(formation, stays, name)
  }
  await type(stays, 'vm protect alone --standbys 0')

  await assert.rejects(type(stays, `drain ${node.id}`), /box boots again.*--accept restart/)
  await type(stays, `drain ${node.id} --yes`)
  await node.pullPlug()
  await countUp()
  await type(stays, 'vm list')
  for (const name of ['cache', 'box', 'alone']) {
    const { node: runner, protectedBy, hosts } = await vmAt(stays, name)
    assert(runner !== undefined && runner !== node.id && hosts.includes(node.id))
    assert(name === 'alone' || protectedBy.some((one) => one !== node.id), `${name} has no standby`)
  }
  await node.restorePower()
  await type(node, 'status --wait')
  await type(stays, `resume ${node.id}`)
  await countUp()
  for (const name of ['cache', 'box', 'alone']) {
    const { node: runner, hosts, backups: standbyCount } = await vmAt(stays, name)
    assert.deepEqual([runner, hosts.length], [node.id, standbyCount + 1])
  }
  assert.deepEqual((await vmAt(stays, 'cache')).hosts.toSorted(), before.hosts.toSorted())
  await type(stays, 'volume list')

  await type(stays, 'vm stop alone')
  await type(stays, `drain ${node.id} --for-good --yes`)
  await countUp()
  for (const { hosts } of (await stays.command('vm.list', {})).vms) assert(!hosts.includes(node.id))
  await node.loseEverything()
  await type(stays, 'vm start alone')
  for (const name of ['cache', 'box']) await untilProtected(formation, stays, name)
  await formation.wait(async () => {
    const { state, message } = await vmAt(stays, 'alone')
    return state === 'running' ? undefined : message
  }, 'the boot of the stopped VM')
  await type(stays, 'status')
}

await (part === 'two' ? two() : three())
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
