import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FencingLeases, NodeId } from '@mycelium/interface'
import { createLeaseClient, createLeaseServer } from '@mycelium/lease'
import { expect, it, onTestFinished, vi } from 'vitest'
import { statusCodec } from '../../../src/component/lan/gateway-state.ts'
import { LeaseContest, type Won } from '../../../src/component/lan/lease-contest.ts'
import { MachineWatches } from '../../../src/component/lan/machine-watches.ts'

const NAME = 'house/192.0.2.9'
const address = '192.0.2.9'
const held = statusCodec.encode({ planAt: 1, problems: [], address })
const PATIENCE = { timeout: 30_000, interval: 5 }

/** Starts a grantor, and returns a factory of gateways whose leases never expire in a test. */
async function network() {
  const folder = await mkdtemp(join(tmpdir(), 'contest-'))
  const server = createLeaseServer({}, { folder })
  const stop = new AbortController()
  const ends: AsyncDisposable[] = []
  onTestFinished(async () => {
    stop.abort()
    for (const one of [...ends, server]) await one[Symbol.asyncDispose]()
    await rm(folder, { recursive: true })
  })
  await server.start()
  return (name: string) => {
    const self = name as NodeId
    const client = createLeaseClient({}, { self, socketPath: server.socketPath })
    ends.push(client)
    const calls: string[] = []
    const leases: Pick<FencingLeases, 'acquire' | 'read'> = {
      read: (...args) => (calls.push('read'), client.read(...args)),
      acquire: (...args) => (calls.push(args[1].seize ? 'seize' : 'wait'), client.acquire(...args)),
    }
    const watched = new Map<string, (isDown: boolean) => void>()
    const machines = new MachineWatches({
      watchMachine: (node, { signal }, changed) => {
        watched.set(node, changed)
        signal.addEventListener('abort', () => watched.delete(node))
      },
    })
    const contest = new LeaseContest({ self, leases, machines, ttlMs: () => 60_000 }, NAME)
    const win = (wait = true): Promise<Won> =>
      contest.win(() => ({ record: new Uint8Array(), wait }), stop.signal)
    const until = (...wanted: string[]): Promise<void> =>
      vi.waitFor(() => expect(calls).toEqual(wanted), PATIENCE)
    return { client, calls, watched, machines, win, until }
  }
}

it('seizes the current version without a read when the holder is down', async () => {
  const gateway = await network()
  const [first, second] = [gateway('first'), gateway('second')]
  const { lease, heldAddress } = await first.win()
  expect(heldAddress).toBeUndefined()
  const winning = second.win()
  await second.until('read', 'wait')
  await lease.update(held)
  await second.until('read', 'wait', 'read', 'wait')
  second.watched.get('first')?.(true)
  expect(await winning).toMatchObject({ heldAddress: address, lease: { epoch: lease.epoch + 1n } })
  expect(second.calls.slice(4)).toEqual(['seize'])
  expect(second.watched.size).toBe(0)
})

it('does not watch a holder that relays ports, whose clients a false alarm would cut', async () => {
  const gateway = await network()
  const [first, second] = [gateway('first'), gateway('second')]
  const { lease } = await first.win()
  await lease.update(statusCodec.encode({ planAt: 1, problems: [], address, whyPorts: 'Wi-Fi' }))
  const winning = second.win()
  await second.until('read', 'wait')
  expect(second.watched.size).toBe(0)
  await lease.release()
  await winning
})

it('waits for a holder of an older release, whose lease does not last', async () => {
  const gateway = await network()
  const [old, next] = [gateway('old'), gateway('next')]
  const lease = await old.client.acquire(NAME, { ttlMs: 60_000, record: held })
  const winning = next.win()
  await next.until('read', 'wait')
  next.watched.get('old')?.(true)
  await next.until('read', 'wait', 'seize')
  expect(await next.client.read(NAME)).toMatchObject({ holder: 'old' })
  next.watched.get('old')?.(false)
  await next.until('read', 'wait', 'seize', 'wait')
  await lease.release()
  expect(await winning).toMatchObject({ heldAddress: address })
})

it('takes back the lease of its previous process, unless it may not wait', async () => {
  const gateway = await network()
  await gateway('same').win()
  await expect(gateway('same').win(false)).rejects.toMatchObject({ code: 'ERR_LEASE_HELD' })
  expect(await gateway('same').win()).toMatchObject({ lease: { epoch: 2n } })
})

it('does not trust a record that an earlier publication has left', async () => {
  const gateway = await network()
  const { lease } = await gateway('first').win()
  await lease.update(held)
  await lease.release()
  expect((await gateway('second').win()).heldAddress).toBeUndefined()
})

it('watches a machine once for all addresses, and reports only later changes', async () => {
  const { machines, watched } = (await network())('waiting')
  const told: string[] = []
  const early = machines.watch('holder' as NodeId, (isDown) => told.push(`early ${isDown}`))
  watched.get('holder')?.(true)
  const late = machines.watch('holder' as NodeId, (isDown) => told.push(`late ${isDown}`))
  early[Symbol.dispose]()
  watched.get('holder')?.(false)
  late[Symbol.dispose]()
  expect(told).toEqual(['early true', 'late false'])
  expect(watched.size).toBe(0)
})
