/** Tests against an unmodified kube-apiserver. */
import { generateKeyPairSync } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { createInterface } from 'node:readline'
import { json } from 'node:stream/consumers'
import { describe, expect, it } from 'vitest'
import { freePorts } from '@mycelium/test-support/member-process'
import { NO_STOCK_PROGRAMS } from '@mycelium/test-support/stock-programs'
import { CLIENT, Kit, SERVER } from './etcd-kit.ts'

const MAPS = '/api/v1/namespaces/default/configmaps'

interface Resource {
  readonly metadata: { readonly name: string; readonly resourceVersion: string; continue?: string }
  readonly items: readonly Resource[]
}

describe.skipIf(NO_STOCK_PROGRAMS)(`on the shared state${NO_STOCK_PROGRAMS}`, () => {
  it('kube-apiserver creates, pages, refuses a stale update, deletes and watches', async () => {
    await using kit = new Kit()
    const { url, files } = await kit.serve({ space: (await kit.keepers(1))[0]!('kubernetes') })
    const [port] = await freePorts(1)
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const signer = kit.put('signer', privateKey.export({ type: 'sec1', format: 'pem' }).toString())
    const server = kit.run('kube-apiserver', [
      ...[`--etcd-servers=${url}`, `--etcd-cafile=${files.ca}`],
      ...[`--etcd-certfile=${files.cert}`, `--etcd-keyfile=${files.key}`],
      ...['--bind-address=127.0.0.1', `--secure-port=${port}`, `--client-ca-file=${files.ca}`],
      ...['--advertise-address=127.0.0.1', '--endpoint-reconciler-type=none'],
      `--tls-cert-file=${kit.put('server.crt', SERVER.cert)}`,
      `--tls-private-key-file=${kit.put('server.key', SERVER.key)}`,
      ...[`--service-account-key-file=${signer}`, `--service-account-signing-key-file=${signer}`],
      ...['--service-account-issuer=test', '--service-cluster-ip-range=10.43.0.0/24'],
      '--authorization-mode=AlwaysAllow',
    ])
    const ask = (method: string, path: string, body?: object) =>
      new Promise<IncomingMessage>((resolve, reject) => {
        const options = { ...CLIENT, host: '127.0.0.1', port, method, path, agent: false }
        request(options, resolve).on('error', reject).end(JSON.stringify(body))
      })
    const read = async (...args: Parameters<typeof ask>) =>
      (await json(await ask(...args))) as Resource
    await server.untilReady(async () => {
      expect((await ask('GET', '/readyz')).resume().statusCode).toBe(200)
      expect(await read('GET', '/api/v1/namespaces/default')).toMatchObject({ kind: 'Namespace' })
    })

    const first = await read('POST', MAPS, { metadata: { name: 'a' } })
    await read('POST', MAPS, { metadata: { name: 'b' } })
    expect(await read('POST', MAPS, { metadata: { name: 'a' } })).toMatchObject({ code: 409 })
    const page = await read('GET', `${MAPS}?limit=1`)
    await read('DELETE', `${MAPS}/b`)
    const rest = await read('GET', `${MAPS}?limit=1&continue=${page.metadata.continue}`)
    expect([...page.items, ...rest.items].map(({ metadata }) => metadata.name)).toEqual(['a', 'b'])
    await read('PUT', `${MAPS}/a`, { ...first, data: { big: 'x'.repeat(1_000_000) } })
    expect(await read('PUT', `${MAPS}/a`, { ...first, data: {} })).toMatchObject({ code: 409 })

    // The list comes from the server's cache, which needs a progress notification to reach a
    // revision that changed only other keys.
    await read('POST', '/api/v1/namespaces', { metadata: { name: 'other' } })
    expect((await read('GET', MAPS)).items).toHaveLength(1)
    const events = await ask(
      'GET',
      `${MAPS}?watch=1&resourceVersion=${first.metadata.resourceVersion}`,
    )
    const types: string[] = []
    for await (const line of createInterface(events)) {
      if (types.push((JSON.parse(line) as { type: string }).type) === 3) break
    }
    events.on('error', () => {}).destroy()
    expect(types).toEqual(['ADDED', 'DELETED', 'MODIFIED'])
  })
})
