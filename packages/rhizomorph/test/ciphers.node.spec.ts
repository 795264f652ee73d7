import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { describe, expect, it, onTestFinished } from 'vitest'
import { ciphersFor } from '../src/ciphers.ts'
import { createNodeCertificate } from '../src/self-signed-certificate.ts'
import { createTlsServer, dialTls, refuse } from '../src/tls-sockets.ts'

const HOST = '127.0.0.1'
const [AES, CHACHA] = ['TLS_AES_128_GCM_SHA256', 'TLS_CHACHA20_POLY1305_SHA256']
const CPUS = [
  ['a Pi 4', 'processor\t: 0\nFeatures\t: fp asimd evtstrm crc32 cpuid\n', CHACHA],
  ['a Pi 5', 'processor\t: 0\nFeatures\t: fp asimd evtstrm aes pmull sha1 sha2\n', AES],
  ['an old Celeron', 'flags\t\t: fpu sse2 ssse3\nvmx flags\t: vnmi\n', CHACHA],
  ['a Ryzen', 'flags\t\t: fpu sse2 aes\n', AES],
  ['an unknown CPU', '', AES],
] as const

const credentials = createNodeCertificate('node')
/** The TLS options of all releases so far, and of a CPU with AES instructions. */
const PEER = {
  cert: credentials.certificate,
  key: credentials.privateKey,
  ciphers: `${AES}:TLS_AES_256_GCM_SHA384:${CHACHA}`,
  ALPNProtocols: ['mycelium-bulk/2'],
  rejectUnauthorized: false,
}

describe.each(['native', 'node'] as const)('with the %s engine', (engine) => {
  it.each(CPUS)('%s accepts links with the cipher that suits it', async (_, cpuInfo, cipher) => {
    const init = { ...credentials, engine, ciphers: ciphersFor(cpuInfo) }
    const limits = { handshakeTimeout: 60_000, maxConnections: 1 }
    const server = createTlsServer(
      init,
      limits,
      (socket) => void socket.on('error', () => {}).end(),
    )
    onTestFinished(() => void server.close())
    await once(server.listen({ host: HOST, port: 0 }), 'listening')
    const socket = connect({ ...PEER, host: HOST, port: (server.address() as AddressInfo).port })
    onTestFinished(() => refuse(socket))
    await once(socket, 'secureConnect')
    expect(socket.getCipher().name).toBe(cipher)
  })

  it.each(CPUS)('%s dials links with the cipher that suits it', async (_, cpuInfo, cipher) => {
    const server = createServer(PEER)
    onTestFinished(() => void server.close())
    await once(server.listen({ host: HOST, port: 0 }), 'listening')
    const accepted = once(server, 'secureConnection')
    const target = { host: HOST, port: (server.address() as AddressInfo).port }
    const init = { ...credentials, engine, ciphers: ciphersFor(cpuInfo) }
    const link = await dialTls(target, init, () => {}, AbortSignal.timeout(60_000))
    const [socket] = (await accepted) as [TLSSocket]
    onTestFinished(() => [link, socket].forEach(refuse))
    expect(socket.getCipher().name).toBe(cipher)
  })
})
