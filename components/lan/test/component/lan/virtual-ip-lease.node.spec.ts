import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { FencingLeases, NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { createVirtualClock } from '@mycelium/simulator'
import { expect, it, onTestFinished, vi } from 'vitest'
import { leaseNameOf, statusCodec } from '../../../src/component/lan/gateway-state.ts'
import {
  VirtualIpLease,
  type VirtualIpLeaseDeps,
} from '../../../src/component/lan/virtual-ip-lease.ts'

const address = '192.0.2.9'
const NAME = leaseNameOf(address)
const TTL_MS = 60_000
const link = { name: 'eth0', address: '192.0.2.1/24', mac: '02:00:00:00:00:01' }
const nothing = { [Symbol.dispose]: () => {} }

/** Starts a gateway that reaches no VM yet, and resolves once it has read the lease. */
async function startGateway({ isInUse }: { readonly isInUse: boolean }) {
  const folder = await mkdtemp(join(tmpdir(), 'virtual-ip-'))
  const server = createLeaseServer({}, { folder })
  await server.start()
  const { socketPath } = server
  const self = 'new' as NodeId
  const client = createLeaseClient({}, { self, socketPath })
  const holder = createLeaseClient({}, { self: 'holder' as NodeId, socketPath })
  const record = statusCodec.encode({ planAt: 1, problems: [], address })
  if (isInUse) await holder.acquire(NAME, { ttlMs: TTL_MS, record })
  const read = Promise.withResolvers<void>()
  const acquire = vi.fn<FencingLeases['acquire']>((...args) => client.acquire(...args))
  const leases: VirtualIpLeaseDeps['leases'] = {
    read: (...args) => client.read(...args).finally(read.resolve),
    acquire,
  }
  const [clock, reached] = [createVirtualClock(), new Set<string>()]
  const deps = {
    ...{ self, leases, clock, ttlMs: () => TTL_MS, logger: { log: () => {} } },
    machines: { watch: () => nothing },
    mdns: { at: () => ({ listen: () => nothing }) },
    reaches: (vm: string) => reached.has(vm),
  }
  // An address of the machine itself opens no network card.
  const lease = new VirtualIpLease(
    deps as unknown as VirtualIpLeaseDeps,
    { slot: address, link, whyPorts: undefined, isOwn: true },
    { planAt: 1, names: new Map([['shop', []]]), relays: [] },
  )
  onTestFinished(async () => {
    await lease.stop('handed over')
    for (const one of [client, holder, server]) await one[Symbol.asyncDispose]()
    await rm(folder, { recursive: true })
  })
  await read.promise
  await setImmediate()
  return { clock, reached, acquire }
}

it('competes for an address in use only once the host of its VM has connected', async () => {
  const { clock, reached, acquire } = await startGateway({ isInUse: true })
  await clock.advance(1_000)
  expect(acquire).not.toHaveBeenCalled()
  reached.add('shop')
  await clock.advance(100)
  expect(acquire).toHaveBeenCalledOnce()
})

it('competes after a while if the VM runs nowhere', async () => {
  const { clock, acquire } = await startGateway({ isInUse: true })
  await clock.advance(3_100)
  expect(acquire).toHaveBeenCalledOnce()
})

it('takes a new address before its VM runs', async () => {
  const { acquire } = await startGateway({ isInUse: false })
  expect(acquire).toHaveBeenCalledOnce()
})
