/** The listener and its certificates, as a client on loopback sees them. */
import { generateKeyPairSync, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { AddressInfo } from 'node:net'
import { connect, createServer } from 'node:tls'
import { ADDRESSES_HEADER, API_HOST_NAME, type ServeCommands } from '@mycelium/component'
import { freePorts } from '@mycelium/test-support/member-process'
import { expect, it, vi } from 'vitest'
import { decodeToken } from '../../src/component/tokens.ts'
import { accessWith, callWith, contextOf, FORBIDDEN, openAccess } from './access-kit.ts'

const ANN = { name: 'ann', grants: ['default=read'] }
const portOf = (address = ''): number => Number(address.split(':')[1])

/** Rejects unless the server on this port of loopback has a certificate of this CA. */
async function shakeHands(port: number, ca: string, servername = API_HOST_NAME): Promise<void> {
  const socket = connect({ host: '127.0.0.1', port, ca, servername })
  await once(socket, 'secureConnect').finally(() => socket.destroy())
}

it('announces a full node that is off', async () => {
  const serveCommands: ServeCommands = (server, authenticate) => {
    server.on('request', (asked, response) => {
      void authenticate(asked).then(({ headers }) => response.writeHead(200, headers).end())
    })
  }
  // All test nodes have the same address, which would hide whose is announced.
  const access = accessWith(({ directory }) => {
    const node: typeof directory.node = (id) => ({
      ...directory.node(id)!,
      addresses: ['/ip4/192.0.2.7/tcp/7700'],
    })
    return { serveCommands, directory: { ...directory, node } }
  })
  const [port = 0] = await freePorts(1)
  const init = { components: [access], accessPort: port }
  const { one, two, issue } = await openAccess(['full', 'full', 'light'], init)
  await two.kill()
  const { ca, secret } = await issue(one.call('person.add', ANN))
  const headers = { authorization: `Bearer ${secret}` }
  const asked = request({ host: '127.0.0.1', port, ca, servername: API_HOST_NAME, headers }).end()
  const [response] = (await once(asked, 'response')) as [IncomingMessage]
  expect(response.resume().headers[ADDRESSES_HEADER]).toBe(`127.0.0.1:${port},192.0.2.7:${port}`)
})

it('a revoked node closes its listener', async () => {
  const { clock, network, one, two, issue } = await openAccess()
  const { ca, token } = await issue(one.call('person.add', ANN))
  const [own = 0, other = 0] = decodeToken(token).addresses.map(portOf)
  await shakeHands(other, ca)
  await network.revoke(two)
  await clock.advance(1_000)
  await expect(shakeHands(other, ca)).rejects.toMatchObject({ code: 'ECONNREFUSED' })
  await shakeHands(own, ca)
})

it('the kept key is that of an intermediate, which cannot vouch for a public name', async () => {
  const { one, issue } = await openAccess(['full'])
  const { ca } = await issue(one.call('person.add', ANN))
  const { authority } = (await contextOf(one)).access
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const hosts = ['www.example.com']
  const cert = authority.signServer({ subject: 'test', hosts, publicKey })
  const own = new X509Certificate(cert)
  expect(own.verify(new X509Certificate(ca).publicKey)).toBe(false)
  expect([authority.hasIssued(own), authority.permits('www.example.com')]).toEqual([true, false])
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' })
  await using server = createServer({ cert, key }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  // With the intermediate as the anchor, the root's own constraints cannot be what refuses.
  const intermediate = cert.slice(cert.lastIndexOf('-----BEGIN'))
  const { port } = server.address() as AddressInfo
  const trust = { ca: intermediate, allowPartialTrustChain: true, servername: hosts[0] }
  const socket = connect({ host: '127.0.0.1', port, ...trust })
  await expect(once(socket, 'secureConnect')).rejects.toThrow('permitted subtree violation')
})

it('a replacement reaches every listener, and ends what a former node could know', async () => {
  const { clock, network, one, two, issue, logIn } = await openAccess(['full', 'full', 'full'])
  const login = await logIn('ann', 'default=read')
  const key = await issue(one.call('key.create', { ...ANN, name: 'ci' }))
  const { access } = await contextOf(two)
  const logins = await access.logins()
  const [client, ann] = [{ address: '192.0.2.1' }, { name: 'ann', password: 'a long password' }]
  const browser = await logins.byCode(
    { ...ann, code: (await logins.createCode('ann', {}))! },
    client,
  )
  await access.sshKeys.add({ person: 'ann', fingerprint: 'SHA256:a' }, {})
  const derived = access.authority.deriveSecret('test')
  await network.revoke(network.nodes[2]!, 'compromised')
  await clock.advance(3_000)
  const invitation = await issue(one.call('person.invite', { name: 'ann' }))
  expect(JSON.stringify(one.problems())).toContain('mycelium ca replace')
  expect(JSON.stringify(one.problems())).toContain('the hashes of passwords')

  const ca = (await one.call('ca.replace')) as { certificate: string }
  expect(ca).toMatchObject({ people: [{ name: 'ann', hadPassword: true }], keys: [{ name: 'ci' }] })
  await clock.advance(1_000)
  expect([one.problems(), two.problems()]).toEqual([[], []])
  expect(access.authority.deriveSecret('test')).not.toEqual(derived)
  const ports = decodeToken(invitation.token).addresses.map(portOf)
  expect(ports).toHaveLength(2)
  for (const port of ports) {
    await shakeHands(port, ca.certificate)
    await expect(shakeHands(port, key.ca)).rejects.toThrow('issuer certificate')
  }
  for (const secret of [login, key.secret, browser, invitation.secret])
    await expect(callWith(two, secret, 'access.whoami')).rejects.toMatchObject(FORBIDDEN)
  const { people, keys } = await access.accounts.read({})
  expect([people, keys.map(({ hash }) => hash)]).toEqual([[ANN], ['SHA256:a']])
  expect(await two.call('ca.renewals')).toMatchObject({ people: [{ hadPassword: true }] })
  await logins.byCode({ ...ann, code: (await logins.createCode('ann', {}))! }, client)
  expect(await two.call('ca.renewals')).toMatchObject({ people: [{ hadPassword: false }] })
})

it('with a node of an earlier release, the CA has the form that it can use', async () => {
  let version = '0.1.0'
  const access = accessWith(({ directory }) => {
    const node: typeof directory.node = (id) => ({ ...directory.node(id)!, version })
    return { version: '9.1.0', directory: { ...directory, node } }
  })
  const { one, issue } = await openAccess(['full', 'full'], { components: [access] })
  const { ca, token } = await issue(one.call('person.add', ANN))
  const port = portOf(decodeToken(token).addresses[0])
  await shakeHands(port, ca)
  expect(await one.call('ca.show')).toMatchObject({ certificate: ca, hasIntermediate: false })
  await expect(one.call('ca.replace')).rejects.toThrow('runs an earlier release')
  await one.call('namespace.create', { name: 'known' }) // That release has namespaces.
  version = '0.2.0'
  expect(await one.call('ca.replace')).toMatchObject({ hasIntermediate: true })
  await vi.waitFor(() => expect(shakeHands(port, ca)).rejects.toThrow('certificate'))
})
