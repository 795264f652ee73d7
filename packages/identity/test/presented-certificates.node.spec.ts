import { expect, onTestFinished, test } from 'vitest'
import { createMemoryDisk } from '../src/testing/memory-store.ts'
import { dial, startNode, type TestNode, type TestNodeInit, until } from './kit/libp2p-node.ts'

async function start(init?: TestNodeInit): Promise<TestNode> {
  const node = await startNode(init)
  onTestFinished(() => node.destroy())
  return node
}

/** Returns a founder that has admitted one member, and a function that opens its store. */
async function createPair() {
  const disk = createMemoryDisk()
  const open = () => disk.open()
  const [first, second] = [await start({ store: open() }), await start()]
  await first.membership.createNetwork({ name: 'home' })
  const { text } = await first.membership.createToken()
  await second.membership.join(text, { dial: () => dial(second, first) })
  await until([first], () => first.membership.status().members.length > 0)
  return { first, second, open }
}

test("a member's last certificate outlasts a restart, but not this node's leaving", async () => {
  const { first, second, open } = await createPair()
  await first.destroy()
  const again = await start({ store: open() })
  const { node } = second.membership
  const { serial } = second.membership.status().network!.certificate
  expect(again.membership.lastCertificates?.get(node)?.serial).toEqual(serial)

  await again.membership.leave()
  expect(again.membership.lastCertificates?.size).toBe(0)
  await again.destroy()
  await using store = open()
  expect(await store.read('members')).toBeUndefined()
})

test('a node starts although its record of the certificates is unreadable', async () => {
  const { first, open } = await createPair()
  await first.destroy()
  const store = open()
  await store.write('members', Uint8Array.of(0x81, 0x01))
  const { membership } = await start({ store })
  expect([membership.state?.network, membership.lastCertificates?.size]).toEqual([
    first.membership.state?.network,
    0,
  ])
})
