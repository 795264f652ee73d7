/**
 * The parts `root` and `user`: two daemons of that user host a guest with a disk, and a third one
 * of root is its gateway. A client loads the guest while it is taken over and moved. A further host
 * joins before the move, as a second standby.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import type { System } from '../systems.ts'
import { BlockClient } from './block-client.ts'
import { check } from './check.ts'
import { Daemon } from './daemon.ts'
import { name, Network, wait } from './network.ts'

/** The writes that must be acknowledged before, between and after the takeovers. */
const WRITES = 8
const CHECKPOINTS = 2

export async function tryTakeover(who: 'root' | 'user', system: System): Promise<void> {
  if (who === 'user') execFileSync('useradd', ['--create-home', '--groups', 'kvm', who])
  const tier = who === 'root' ? system.rootTiers[0] : system.userTier
  using gateway = new Daemon(`${who}-gateway`, 'root', ['gateway: 10.77.0.1/24', 'vms: false'])
  using one = new Daemon(`${who}-one`, who, [])
  using two = new Daemon(`${who}-two`, who, [])
  using three = new Daemon(`${who}-three`, who, [])
  const network = new Network(gateway, [one, two])
  let client: BlockClient | undefined
  const loadAndVerify = async (): Promise<void> => {
    await network.waitProtected()
    client ??= new BlockClient(await network.waitServing())
    await waitForWrites(client)
    const found = await (
      await network.active()
    ).command('vm.verify', { name, checkpoints: CHECKPOINTS })
    assert.deepEqual(found, { name, tier, checkpoints: CHECKPOINTS, differingPagesMax: 0 })
  }
  const relocate = async (command: 'vm.failover' | 'vm.migrate'): Promise<void> => {
    const before = await network.active()
    await gateway.command(command, { name })
    if (command === 'vm.migrate') {
      const { vm } = await gateway.command('vm.show', { name })
      assert.notDeepEqual(vm.protectedBy, [], 'the other standby stays in sync')
    }
    assert.notEqual((await network.active()).id, before.id)
    await loadAndVerify()
  }
  const steps: readonly (readonly [string, () => Promise<void>])[] = [
    ['a VM runs under KVM', () => network.form().then(() => network.createVm('block-server'))],
    [`the tier is ${tier}, and memory is equal under disk and network load`, loadAndVerify],
    ['a takeover keeps the connection, and memory is equal', () => relocate('vm.failover')],
    ['a second standby joins', () => network.addStandby(three)],
    ['a planned move keeps the connection, and memory is equal', () => relocate('vm.migrate')],
    [
      'every acknowledged block is on the disk',
      async () => {
        assert(client)
        await client.readAll()
        console.log(`${client.acknowledged} blocks were written and read back`)
      },
    ],
  ]
  for (const [text, step] of steps) {
    if (await check(`as ${who} under the unit: ${text}`, step)) continue
    await network.describe()
    break
  }
  client?.[Symbol.dispose]()
}

async function waitForWrites(client: BlockClient): Promise<void> {
  const wanted = client.acknowledged + WRITES
  await wait('writing', async () =>
    client.acknowledged >= wanted ? undefined : `${client.acknowledged} writes were acknowledged`,
  )
}
