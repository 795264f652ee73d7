/**
 * Tests following a resource against a scripted server, which produces cases that are rare in a
 * real one.
 */
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { expect, it, onTestFinished } from 'vitest'
import { certify, createSecrets } from '../src/component/secrets.ts'
import { createKubernetesClient, follow } from '../src/index.ts'

type Step = readonly [asked: string, answer: (response: ServerResponse) => unknown]

async function serve(steps: Step[]) {
  const secrets = createSecrets()
  const server = createServer(
    certify(secrets, 'api', { hosts: ['127.0.0.1'] }),
    (asked, answer) => {
      const [part = 'nothing', respond] = steps.shift() ?? []
      if (!asked.url?.includes(part)) answer.writeHead(418).end(`${asked.url} is not ${part}`)
      else respond?.(answer.setHeader('content-type', 'application/json'))
    },
  )
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => server.close().closeAllConnections())
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`
  return { url, client: createKubernetesClient({ server: url, ca: secrets.authority.cert }) }
}

const item = (name: string, resourceVersion: string) => ({ metadata: { name, resourceVersion } })
const page =
  (metadata: object, ...items: object[]) =>
  (response: ServerResponse) =>
    response.end(JSON.stringify({ metadata, items }))
const event = (type: string, object: object): string => `${JSON.stringify({ type, object })}\n`

it('handles pagination, a broken watch and expired history, reporting changes once', async () => {
  const done = Promise.withResolvers<void>()
  const cut = event('ADDED', item('ä', '3')) + event('BOOKMARK', item('', '4')) + '{"type":"ADD'
  const { client } = await serve([
    ['/things?a=b&limit=', page({ continue: 'x y' }, item('kept', '1'))],
    ['continue=x%20y', page({ resourceVersion: '2' }, item('lost', '2'))],
    ['resourceVersion=2', (response) => response.write(cut, () => response.destroy())],
    ['resourceVersion=4', (response) => response.end(event('ERROR', { code: 410 }))],
    ['limit=', page({ resourceVersion: '9' }, item('kept', '1'), item('ä', '8'))],
    ['resourceVersion=9', (response) => response.end(event('DELETED', item('kept', '10')))],
    ['resourceVersion=10', () => done.resolve()],
  ])
  const end = new AbortController()
  const told: string[] = []
  const { items } = follow(client, '/things?a=b', {
    signal: end.signal,
    onChange: ({ metadata: { name } }) => told.push(`${items.has(name) ? '+' : '-'}${name}`),
    onTrouble: (error) => told.push((error as { code: string }).code),
  })
  await done.promise
  end.abort()
  const broken = 'ERR_KUBERNETES_UNREACHABLE'
  expect(told).toEqual(['+kept', '+lost', '+ä', broken, '-lost', '+ä', '-kept'])
  expect([...items.values()]).toEqual([item('ä', '8')])
})

it('reports server errors, rejects an untrusted server, and aborts on its signal', async () => {
  const end = new AbortController()
  const { client, url } = await serve([
    ['/a', (response) => response.writeHead(503).end('starting\n')],
    ['/b', (response) => response.writeHead(404).end('{}')],
    ['/c', () => end.abort(new Error('enough'))],
  ])
  await expect(client.find('/a')).rejects.toMatchObject({ status: 503, message: 'starting' })
  await client.delete('/b')
  await expect(client.find('/c', end)).rejects.toThrow(/^enough$/)
  using stranger = createKubernetesClient({ server: url, ca: createSecrets().authority.cert })
  await expect(stranger.find('/')).rejects.toMatchObject({ code: 'ERR_KUBERNETES_UNREACHABLE' })
  expect(() => createKubernetesClient({ server: 'http://a' })).toThrow(/^server must be/)
})
