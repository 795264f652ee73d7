import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { PassThrough } from 'node:stream'
import { text } from 'node:stream/consumers'
import type { NodeId } from '@mycelium/interface'
import { expect, it } from 'vitest'
import { Listeners } from '../../src/component/listeners.ts'
import type { ProcessAddress, ProcessDefinition } from '../../src/core/definition.ts'

const ANY_PORT = { host: '127.0.0.1', port: 0 }

/** Creates listeners whose processes all echo their input. */
const createListeners = () =>
  new Listeners('a' as NodeId, { has: () => true, connect: () => new PassThrough() })
const processAt = (name: string, address: ProcessAddress) =>
  ({ id: name, name, address }) as ProcessDefinition
const echo = ({ host, port }: ProcessAddress) => text(connect(port, host).end('hello'))

it('keeps a port from its reservation until its process serves it', async () => {
  await using listeners = createListeners()
  using reservation = await listeners.reserve('echo', ANY_PORT)
  const { address } = reservation
  await listeners.reconcile([])
  const rival = createServer().listen(address.port, address.host).unref()
  await expect(once(rival, 'listening')).rejects.toMatchObject({ code: 'EADDRINUSE' })
  await expect(echo(address)).rejects.toThrow(/ECONNRESET|EPIPE/)

  await listeners.reconcile([processAt('echo', address)])
  reservation[Symbol.dispose]()
  expect([...listeners.faults]).toEqual([])
  expect(await echo(address)).toBe('hello')
})

it('gives a reserved port to no other process, and frees it if its own never starts', async () => {
  await using listeners = createListeners()
  using reservation = await listeners.reserve('echo', ANY_PORT)
  const other = processAt('other', reservation.address)
  await listeners.reconcile([other])
  expect(listeners.faults.get('other')?.message).toContain('in use')

  reservation[Symbol.dispose]()
  await listeners.reconcile([other])
  expect(await echo(reservation.address)).toBe('hello')
})
