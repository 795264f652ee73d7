/**
 * The part `takeover`: a client loads a guest with a disk while it is taken over and moved, so that
 * it runs on the hosts of both users. A further host joins before the move, as a second standby.
 */
import assert from 'node:assert/strict'
import { BlockClient } from './block-client.ts'
import { check } from './check.ts'
import { Daemon } from './daemon.ts'
import type { Hosts } from './hosts.ts'
import { name, wait } from './network.ts'

/** The writes that must be acknowledged before, between and after the takeovers. */
const WRITES = 8

export async function tryTakeover({ network, gateway, tiers, verify }: Hosts): Promise<void> {
  let client: BlockClient | undefined
  const loadAndVerify = async (): Promise<void> => {
    await network.waitProtected()
    client ??= new BlockClient(await network.waitServing())
    await waitForWrites(client)
    await verify()
  }
  const relocate = async (cause: (to: string) => Promise<unknown>): Promise<void> => {
    const before = await network.active()
    const target = tiers.keys().find((host) => host !== before)
    assert(target)
    await cause(target.id)
    assert.equal((await network.active()).id, target.id)
    await loadAndVerify()
  }
  const move = async (to: string): Promise<void> => {
    await network.waitProtected(2)
    await gateway.command('vm.migrate', { name, to })
    const { vm } = await gateway.command('vm.show', { name })
    assert.notDeepEqual(vm.protectedBy, [], 'the other standby stays in sync')
  }
  const steps: readonly (readonly [string, () => Promise<void>])[] = [
    ['a VM runs under KVM', () => network.createVm('block-server')],
    ['memory is equal under disk and network load', loadAndVerify],
    [
      'a takeover keeps the connection, and memory is equal',
      () => relocate(() => gateway.command('vm.failover', { name })),
    ],
    ['a second standby joins', () => network.addStandby(new Daemon('third', 'root', []))],
    [
      'a planned move to each tier keeps the connection, and memory is equal',
      async () => {
        // The target of a move starts to track memory before KVM loads the device state.
        for (const _ of new Set(tiers.values())) await relocate(move)
      },
    ],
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
    if (await check(text, step)) continue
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
