import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createSystemClock } from '@mycelium/interface/system'
import { expect, it, onTestFinished, vi } from 'vitest'
import {
  LocalInstances,
  type LocalInstancesInit,
  type Registration,
} from '../../src/discovery/local-instances.ts'
import { probe } from '../../src/discovery/probe.ts'
import { SERVICES_BYTES_MAX, servicesBytes } from '../../src/discovery/services-budget.ts'

const PATIENT = { timeoutMs: 60_000 }
const WAIT = { timeout: 30_000, interval: 10 }

/** Returns the instances, and their health after each reported change. */
function createInstances(init?: LocalInstancesInit) {
  const changes: string[] = []
  const instances: LocalInstances = new LocalInstances(
    {
      clock: createSystemClock(),
      logger: { log: () => {} },
      changed: () => void changes.push(instances.entries.map(({ health }) => health).join()),
    },
    init,
  )
  onTestFinished(() => instances[Symbol.asyncDispose]())
  return { instances, changes }
}

async function serve(listener: RequestListener) {
  const server = createServer(listener).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  return { server, address: `127.0.0.1:${(server.address() as AddressInfo).port}` }
}

it('probes over HTTP, and reports only changes', async () => {
  const statuses = [200, 500, 200, 204, 503, 302]
  const paths: unknown[] = []
  const { address } = await serve((request, response) => {
    paths.push(request.url)
    response.writeHead(statuses.shift() ?? 200, { location: '/' }).end()
  })
  const { instances, changes } = createInstances()
  const health = { ...PATIENT, http: '/healthz', everyMs: 100, failAfter: 2 }
  const endpoints = [`/ip4/127.0.0.1`, `http://${address}/api`]
  expect(await instances.register('web', { endpoints, health })).toMatchObject({
    health: 'passing',
  })
  await vi.waitFor(() => expect(paths.length).toBeGreaterThan(8), WAIT)
  expect(changes).toEqual(['failing', 'passing', 'failing', 'passing'])
  expect(new Set(paths)).toEqual(new Set(['/healthz']))

  await instances.register('web', { endpoints, health })
  expect(changes.slice(4)).not.toContain('failing')
  expect(await instances.deregister('web', 'default')).toBe(true)
  expect(await instances.deregister('web', 'default')).toBe(false)
})

it('says why a probe fails', async () => {
  const { server, address } = await serve(({ url }, response) => {
    if (url !== '/') response.write(Buffer.alloc(Number(url?.slice(1))))
  })
  const { instances } = createInstances()
  const failureOf = async (health: NonNullable<Registration['health']>) =>
    (await instances.register('web', { health: { ...PATIENT, ...health } })).failure
  expect(await failureOf({ tcp: address })).toBeUndefined()
  expect(await failureOf({ http: `http://${address}/`, timeoutMs: 100 })).toBe(
    'no answer in 100 ms',
  )
  // These bodies never end.
  expect(await failureOf({ http: `http://${address}/16384` })).toBeUndefined()
  expect(await failureOf({ http: `http://${address}/16383`, timeoutMs: 300 })).toBe(
    'no answer in 300 ms',
  )
  server.close()
  expect(await failureOf({ tcp: address })).toContain('ECONNREFUSED')
  expect(await failureOf({ http: `https://${address}/` })).toContain('ECONNREFUSED')
  expect(await failureOf({ command: ['false'] })).toBe('false ended with 1')
  expect(await failureOf({ command: ['true; true'] })).toContain('does not exist')
  expect(await failureOf({ command: ['test', '$HOME;', '=', '$HOME;'] })).toBeUndefined()
  expect(await failureOf({ command: ['printenv', 'VITEST'] })).toBe('printenv ended with 1')
})

it.each(['wait', 'exit'])('ends the children of a command that does %s', async (last) => {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-probe-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = join(folder, 'pid')
  const args = ['-c', `sleep 100 & echo $! >"$0"; ${last}`, file]
  const aborter = new AbortController()
  const probed = probe({ kind: 'command', program: 'sh', args }, aborter.signal)
  await vi.waitFor(() => expect(readFileSync(file, 'utf8')).toMatch(/\n/), WAIT)
  if (last === 'wait') aborter.abort(new Error('too slow'))
  await (last === 'wait' ? expect(probed).rejects.toThrow('too slow') : probed)
  const commandLine = (): string => {
    try {
      return readFileSync(`/proc/${Number(readFileSync(file, 'utf8'))}/cmdline`, 'utf8')
    } catch {
      return '' // the process is gone
    }
  }
  await vi.waitFor(() => expect(commandLine()).toBe(''), WAIT)
})

it.each<[Registration, string]>([
  [{ name: 'A/b' }, 'name must match'],
  [{ name: `\n${'a'.repeat(1_000)}` }, `got "\\n${'a'.repeat(79)}"`],
  [{ name: null as never }, 'got null'],
  [{ health: { command: ['true'], every: 5 } as never }, 'got "every"'],
  [{ endpoints: ['a b'] }, 'endpoints must have'],
  [{ endpoints: Array.from({ length: 9 }, () => 'a') }, 'at most 8'],
  [{ health: {} }, 'one of http, tcp and command, got 0'],
  [{ health: { tcp: 'a:1', command: ['a'] } }, 'got 2'],
  [{ health: { http: '/healthz' } }, 'health.http must be'],
  [{ health: { http: 'file:///healthz' } }, 'health.http must be'],
  [{ health: { tcp: 'a:65536' } }, 'health.tcp must be'],
  [{ health: { command: [] } }, 'health.command must be'],
  [{ health: { command: ['a'.repeat(4_097)] } }, 'at most 4096 characters'],
  [{ health: { command: ['true'], everyMs: 99 } }, 'health.everyMs must be'],
])('refuses invalid registration %#', async (registration, message) => {
  const { instances, changes } = createInstances()
  await expect(instances.register('web', registration)).rejects.toThrow(message)
  expect(changes).toEqual([])
})

it('refuses an instance that does not fit into the entry', async () => {
  const { instances } = createInstances()
  const padded = (length: number) => ({ name: 'b', endpoints: ['b'.repeat(length)] })
  await instances.register('web', { name: 'a', endpoints: ['a'.repeat(256)] })
  await instances.register('web', padded(100))
  const fitting = 100 + SERVICES_BYTES_MAX - servicesBytes(instances.entries)
  await instances.register('web', padded(fitting))
  await expect(instances.register('web', padded(fitting + 1))).rejects.toThrow('512 bytes, got 513')
  expect(instances.list()[1]?.endpoints).toEqual(padded(fitting).endpoints)
})

it('limits only the number of instances if it is given one', async () => {
  const { instances } = createInstances({ instancesMax: 3 })
  const large = (name: string) => ({ name, endpoints: ['a'.repeat(256)] })
  for (const name of ['a', 'b', 'c', 'c']) await instances.register('web', large(name))
  await expect(instances.register('web', large('d'))).rejects.toThrow('at most 3 instances')
  expect(instances.entries.map(({ name }) => name)).toEqual(['a', 'b', 'c'])
})
