import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { type ClientCall, StateClients } from '../../src/drill/state-clients.ts'

it('a write has an unknown outcome if the daemon disconnects before responding', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'clients-'))
  const socket = join(folder, 'socket')
  const server = createServer((client) => client.once('data', () => client.destroy()))
  server.listen(socket)
  await once(server, 'listening')
  onTestFinished(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })
  const { promise: first, resolve: seen } = Promise.withResolvers<ClientCall>()
  const { signal } = new AbortController()
  await using _ = new StateClients({ sockets: [socket], signal, seen })
  const call = await first
  expect(call).toMatchObject({ kind: 'put', key: 'own-1', value: '1' })
  expect(call).not.toHaveProperty('output')
})
