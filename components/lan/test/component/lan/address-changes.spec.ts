import { defineComponent, STATE_SERVICE } from '@mycelium/component'
import { createTestNetwork, type TestNode } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { expect, it, onTestFinished } from 'vitest'
import { LAN_COMMANDS, LAN_KEY } from '../../../src/component/lan/commands.ts'
import { addLan } from '../../../src/component/lan/cli.ts'
import { leaseNameOf, statusCodec } from '../../../src/component/lan/gateway-state.ts'
import { createLan } from '../../../src/component/lan/running.ts'
import { StoredPlan } from '../../../src/component/lan/store.ts'
import { ALLOCATION_KEY, allocationStore } from '../../../src/component/network-address/store.ts'
import { NAME_ROUTER, type Publication } from '../../../src/core/plan.ts'

/** The LAN component on nodes that are no gateways. The test holds the leases in their place. */
const lan = defineComponent({
  name: 'house',
  needs: [STATE_SERVICE],
  records: LAN_KEY,
  commands: LAN_COMMANDS,
  cli: addLan,
  load: async () => (context) => {
    const vms = { own: { whenOpen: () => () => {} }, untilKnown: async () => {} }
    return createLan({ ...context, vms } as never)
  },
})

const leased = (vm: string, id = 'first'): Publication => {
  return { vm, id, isLeased: true, isShared: vm === NAME_ROUTER, ports: [] }
}

async function openLan() {
  const clock = createVirtualClock({ startUnixMs: Date.now() })
  const time = new VirtualTime(clock)
  const nodes = ['full', 'full', 'full'] as const
  const network = await createTestNetwork({ clock }, { components: [lan], nodes })
  onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
  const [one, two, gateway] = network.nodes as [TestNode, TestNode, TestNode]
  const context = (await gateway.contextWith(['state'])) as Parameters<typeof createLan>[0]
  const publish = (...publications: Publication[]) =>
    time.during(new StoredPlan(context).change(async () => ({ isDhcp: true, publications }), {}))
  const held = new Map<string, Awaited<ReturnType<typeof context.leases.acquire>>>()
  const hold = async (slot: string, address: string, whyPorts?: string): Promise<void> => {
    const name = leaseNameOf(`dhcp/${slot}`)
    const lease =
      held.get(slot) ??
      (await time.during(context.leases.acquire(name, { ttlMs: 9_000, record: new Uint8Array() })))
    held.set(slot, lease)
    const status = statusCodec.encode({ planAt: 0, problems: [], address, whyPorts })
    await time.during(lease.update(status, {}))
    await time.pass(2_000)
  }
  await publish(leased('photos'), leased(NAME_ROUTER))
  const value = { slot: 'dhcp/_network', taken: [] }
  await time.during(allocationStore(context).create(ALLOCATION_KEY, { value }, {}))
  await hold('photos', '192.0.2.1')
  await hold('_shared', '192.0.2.2')
  await hold('_network', '192.0.2.3')
  const changes = (node = two) =>
    node.problems().flatMap(({ name, message }) => (name === 'address-changed' ? message : []))
  return { time, one, two, hold, publish, changes }
}

it('reports each changed address until one command accepts them all', async () => {
  const { time, one, two, hold, changes } = await openLan()
  expect(changes()).toEqual([])
  await time.during(one.kill())
  await hold('photos', '192.0.2.11')
  await hold('_shared', '192.0.2.12')
  await hold('_network', '192.0.2.13')
  expect(changes()).toEqual([
    'the address of photos has changed from 192.0.2.1 to 192.0.2.11',
    'the shared HTTPS address has changed from 192.0.2.2 to 192.0.2.12',
    "the network's own address (that of the page) has changed from 192.0.2.3 to 192.0.2.13",
  ])
  expect(two.events.filter(({ type }) => type === 'address.changed')).toMatchObject([
    { message: 'The address of photos has changed from 192.0.2.1 to 192.0.2.11.', isTrouble: true },
    {},
    {},
  ])
  await time.during(one.start())
  await time.until(() => expect(changes(one)).toHaveLength(3))
  const { stdout } = await time.during(two.run('lan', 'accept'))
  expect(stdout).toBe('Accepted 192.0.2.11, 192.0.2.12, 192.0.2.13.\n')
  await time.until(() => expect([...changes(one), ...changes(two)]).toEqual([]))
})

it("ends when the old address returns, and ignores a gateway's own address", async () => {
  const { hold, changes } = await openLan()
  await hold('photos', '192.0.2.11')
  await hold('photos', '192.0.2.21')
  expect(changes()).toEqual(['the address of photos has changed from 192.0.2.1 to 192.0.2.21'])
  await hold('photos', '192.0.2.1')
  await hold('photos', '192.0.2.99', 'it is not root')
  expect(changes()).toEqual([])
})

it('remembers the address of a VM that a recovery has created again', async () => {
  const { hold, publish, changes } = await openLan()
  await publish()
  await publish(leased('photos', 'second'))
  await hold('photos', '192.0.2.11')
  expect(changes()).toEqual(['the address of photos has changed from 192.0.2.1 to 192.0.2.11'])
})
